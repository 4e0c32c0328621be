package io.tidemark.internal.stream;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import io.tidemark.common.Compression;
import io.tidemark.internal.format.StreamLinkHeader;
import io.tidemark.internal.format.StreamPage;
import io.tidemark.internal.format.StreamWalk;
import io.tidemark.internal.record.Record;
import io.tidemark.internal.record.RecordBatch;
import io.tidemark.internal.record.RecordBatchBuilder;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

class StreamWalkTest {
  private final TreeMap<Long, RecordBatch> log = new TreeMap<>();
  private long end;

  /** Appends two records in one batch: one of another key, and then this one. */
  private void append(String key, long previous, long number, long keepFrom) {
    var batch = new RecordBatchBuilder(Compression.NONE, 256);
    batch.append(0, UTF_8.encode("other"), null, List.of(new StreamLinkHeader(-1, 1).header()));
    batch.append(
        0,
        UTF_8.encode(key),
        ByteBuffer.allocate(100),
        new StreamLinkHeader(previous, number).headers(keepFrom));
    log.put(end, RecordBatch.at(batch.build(end, 0), 0));
    end += 2;
  }

  private void appendHistory(int records) {
    for (int i = 1; i <= records; i++) {
      append("a", /* previous= */ end - 1, /* number= */ i, /* keepFrom= */ 0);
    }
  }

  private StreamPage read(StreamWalk walk) throws IOException {
    return walk.readPage(
        offset -> offset < log.firstKey() ? null : log.floorEntry(offset).getValue());
  }

  private List<Long> offsets(long minNumber, int maxBytes) throws IOException {
    List<Long> found = new ArrayList<>();
    for (var walk =
            new StreamWalk(
                end - 1, /* minOffset= */ 0, minNumber, maxBytes, /* maxValueBytes= */ 100);
        !walk.hasEnded(); ) {
      StreamPage page = read(walk);
      page.records().forEach(it -> found.add(it.offset()));
      walk = walk.after(page);
    }
    return found;
  }

  @Test
  void reading_a_stream_backwards_returns_the_same_records_for_any_page_size() throws IOException {
    appendHistory(5);

    for (int maxBytes : new int[] {0, 500, 1 << 20}) {
      assertEquals(List.of(9L, 7L, 5L, 3L, 1L), offsets(/* minNumber= */ 0, maxBytes));
      assertEquals(List.of(9L, 7L), offsets(/* minNumber= */ 4, maxBytes));
      assertEquals(List.of(), offsets(/* minNumber= */ 6, maxBytes));
    }
  }

  @Test
  void reading_backwards_stops_at_the_keep_from_offset_found_on_an_earlier_page()
      throws IOException {
    appendHistory(4);
    append("a", /* previous= */ 7, /* number= */ 4, /* keepFrom= */ 5);
    log.headMap(4L).clear();

    assertEquals(List.of(9L, 7L, 5L), offsets(/* minNumber= */ 0, /* maxBytes= */ 0));
  }

  @Test
  void a_link_to_a_missing_record_another_key_or_itself_is_an_error() throws IOException {
    appendHistory(3);
    log.remove(0L);
    append("a", /* previous= */ 6, /* number= */ 4, /* keepFrom= */ 0);
    append("a", /* previous= */ 9, /* number= */ 5, /* keepFrom= */ 0);

    for (long head : new long[] {5, 7, 9}) {
      assertNull(
          read(
              new StreamWalk(
                  head,
                  /* minOffset= */ 0,
                  /* minNumber= */ 0,
                  /* maxBytes= */ 1 << 20,
                  /* maxValueBytes= */ 100)));
    }
  }

  @Test
  void values_are_truncated_to_the_size_limit_and_the_record_keeps_its_key() throws IOException {
    appendHistory(2);

    Record oldest =
        read(new StreamWalk(
                /* offset= */ 3,
                /* minOffset= */ 0,
                /* minNumber= */ 0,
                /* maxBytes= */ 1 << 20,
                /* maxValueBytes= */ 10))
            .records()
            .get(1);

    assertEquals(10, oldest.value().remaining());
    assertEquals(UTF_8.encode("a"), oldest.key());
  }
}
