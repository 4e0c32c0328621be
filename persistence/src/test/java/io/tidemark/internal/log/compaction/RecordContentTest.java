package io.tidemark.internal.log.compaction;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.common.Compression;
import io.tidemark.internal.record.RecordBatchBuilder;
import io.tidemark.internal.record.RecordBatches;
import io.tidemark.internal.record.RecordReader;
import java.util.List;
import org.junit.jupiter.api.Test;

class RecordContentTest {
  @Test
  void sessions_and_bookkeeping_of_an_internal_topic_are_recognized_by_their_keys() {
    assertEquals(RecordContent.REPLIES, RecordContent.of(recordWithKey("\0\0s42"), true));
    for (String key : List.of("\0\0l", "\0\0v", "\0\0r", "\0w\0", "\0a\0sender")) {
      assertEquals(RecordContent.BOOKKEEPING, RecordContent.of(recordWithKey(key), true));
    }
  }

  @Test
  void any_other_key_of_an_internal_topic_counts_as_application_data() {
    for (String key : List.of("", "\0", "\0\0", "\0tcart\0timer", "cart", "x\0s")) {
      assertEquals(RecordContent.DATA, RecordContent.of(recordWithKey(key), true));
    }
  }

  @Test
  void a_sessions_key_in_an_applications_topic_counts_as_application_data() {
    assertEquals(RecordContent.DATA, RecordContent.of(recordWithKey("\0\0s42"), false));
  }

  private static RecordReader recordWithKey(String key) {
    RecordBatchBuilder batch = new RecordBatchBuilder(Compression.NONE, 128);
    batch.append(0, UTF_8.encode(key), UTF_8.encode("value"), List.of());
    RecordReader record = RecordBatches.parse(batch.build(0, 0)).getFirst().reader();
    record.next();
    return record;
  }
}
