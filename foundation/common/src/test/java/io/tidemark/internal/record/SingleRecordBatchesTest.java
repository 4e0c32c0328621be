package io.tidemark.internal.record;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import io.tidemark.common.Compression;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class SingleRecordBatchesTest {
  private static final int LIMIT = 100_000;

  /** Returns a record whose value begins with random bytes, and continues with zeros. */
  private static Record recordOf(int randomBytes, int totalBytes) {
    byte[] noise = new byte[randomBytes];
    new Random(1).nextBytes(noise);
    return new Record(0, 17, null, ByteBuffer.allocate(totalBytes).put(0, noise), List.of());
  }

  private static RecordBatch assertAcceptedByLeader(Record record, Compression compression) {
    ByteBuffer encoded = SingleRecordBatches.encode(record, compression, LIMIT);
    RecordBatch batch = RecordBatches.validateProduced(encoded, LIMIT).get(0);
    assertEquals(List.of(record), batch.records());
    return batch;
  }

  @ParameterizedTest
  @EnumSource(names = "NONE", mode = EnumSource.Mode.EXCLUDE)
  void a_record_that_fits_when_compressed_is_encoded_with_the_codec(Compression codec) {
    assertEquals(codec, assertAcceptedByLeader(recordOf(50_000, 300_000), codec).compression());
  }

  @ParameterizedTest
  @EnumSource(names = "NONE", mode = EnumSource.Mode.EXCLUDE)
  void a_record_of_equal_bytes_stays_within_the_leaders_compression_ratio(Compression codec) {
    for (int bytes : List.of(LIMIT + 1, 777_777, 2_000_000)) {
      assertAcceptedByLeader(recordOf(0, bytes), codec);
    }
  }

  @ParameterizedTest
  @EnumSource
  void random_bytes_fit_exactly_up_to_the_limit(Compression codec) {
    int maxValueBytes = LIMIT - RecordBatch.HEADER_BYTES - 11;

    RecordBatch batch = assertAcceptedByLeader(recordOf(maxValueBytes, maxValueBytes), codec);

    assertEquals(LIMIT, batch.sizeInBytes());
    Record larger = recordOf(maxValueBytes + 1, maxValueBytes + 1);
    assertNull(SingleRecordBatches.encode(larger, codec, LIMIT));
  }

  @Test
  void a_record_is_not_compressed_without_a_codec() {
    assertNull(SingleRecordBatches.encode(recordOf(0, LIMIT), Compression.NONE, LIMIT));
  }

  @Test
  void a_record_that_no_leader_would_decompress_does_not_fit() {
    assertNull(SingleRecordBatches.encode(recordOf(0, 64 * LIMIT), Compression.ZSTD, LIMIT));
  }
}
