package io.tidemark.internal.record;

import static io.tidemark.internal.record.PayloadGenerator.hex;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;

import com.github.luben.zstd.ZstdOutputStream;
import io.tidemark.common.Compression;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.record.decompression.PayloadFormat;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Examples of the rule for compressed payloads. {@link PayloadFuzzTest} searches for others. */
class PayloadRuleTest {
  /** A record without key and value. */
  private static final String RECORD = "0c000000010100";

  private static final String EMPTY_MEMBER = "1f8b08000000000000ff 0300 00000000 00000000";
  private static final String LZ4 = "04224d18 604082";
  private static final String LZ4_BLOCK = "07000080" + RECORD;
  private static final String SNAPPY = "82534e4150505900 00000001 00000001";
  private static final String SNAPPY_BLOCK = "00000009 0718" + RECORD;
  private static final String ZSTD = "28b52ffd";
  private static final String ZSTD_BLOCK = "390000" + RECORD;

  /** A window of 1 KiB, 2 KiB of content, and a last block up to the bits of its only match. */
  private static final String ZSTD_MATCH = ZSTD + "0000 02200061 02200061 450000 00 0154 000a00";

  @ParameterizedTest
  @CsvSource({
    "LZ4," + LZ4 + LZ4_BLOCK + "00000000",
    "SNAPPY," + SNAPPY + SNAPPY_BLOCK,
    "ZSTD," + ZSTD + "0088" + ZSTD_BLOCK,
    "ZSTD," + ZSTD + "2007" + ZSTD_BLOCK
  })
  void a_single_plain_frame_is_accepted(Compression codec, String payload) {
    RecordBatches.validateProduced(Batches.withPayload(codec, 1, hex(payload)), 1_000);
  }

  @ParameterizedTest
  @CsvSource({
    "GZIP, 20 bytes follow the first frame," + EMPTY_MEMBER + EMPTY_MEMBER,
    "GZIP, optional fields, 1f8b08080000000000ff 6100 0300 00000000 00000000",
    "GZIP, declares 1 bytes of content, 1f8b08000000000000ff 0300 00000000 01000000",
    "GZIP, ends too early, 1f8b08000000000000ff 000500faff 61",
    "SNAPPY, a block is empty," + SNAPPY + "00000001 00" + SNAPPY_BLOCK,
    "SNAPPY, versions, 82534e4150505900 00000000 00000001" + SNAPPY_BLOCK,
    "SNAPPY, more than 4 bytes, 8780808010 18" + RECORD,
    "LZ4, the blocks are linked, 04224d18 4040c0" + LZ4_BLOCK + "00000000",
    "LZ4, skippable frame, 502a4d18 00000000" + LZ4 + LZ4_BLOCK + "00000000",
    "LZ4, a block is empty," + LZ4 + "00000080" + LZ4_BLOCK + "00000000",
    "LZ4, outside of its block," + LZ4 + "0a000000 1861 0000 506161616161 00000000",
    "LZ4, too close to its block's end," + LZ4 + "09000000 1861 0100 4061616161 00000000",
    "ZSTD, larger than 128 MiB," + ZSTD + "0089" + ZSTD_BLOCK,
    "ZSTD, declares 8 bytes of content," + ZSTD + "2008" + ZSTD_BLOCK,
    "ZSTD, dictionary," + ZSTD + "010000" + ZSTD_BLOCK,
    "ZSTD, 9 bytes follow the first frame," + ZSTD + "0000" + ZSTD_BLOCK + ZSTD + "2000 010000",
    "ZSTD, outside of the window," + ZSTD_MATCH + "0404",
    "ZSTD, does not end with its last sequence," + ZSTD_MATCH + "0608",
    "ZSTD, does not end with its last literal," + ZSTD + "0000 3d0000 12c000 8010 04 00",
    "NONE, a varint of more than 32 bits, 8c80808010 000000010100"
  })
  void a_payload_that_some_consumer_cannot_read_is_rejected_with_the_reason(
      Compression codec, String reason, String payload) {
    ByteBuffer batch = Batches.withPayload(codec, 1, hex(payload));

    var rejection =
        assertThrows(
            CorruptRecordException.class, () -> RecordBatches.validateProduced(batch, 10_000));

    assertEquals(ErrorCode.INVALID_RECORD, rejection.error());
    assertThat(rejection.getMessage()).contains(reason);
  }

  @Test
  void reading_thousands_of_empty_gzip_members_does_not_overflow_the_stack() {
    ByteBuffer batch = Batches.withPayload(Compression.GZIP, 1, hex(EMPTY_MEMBER.repeat(50_000)));

    assertThrows(CorruptRecordException.class, () -> RecordBatch.at(batch, 0).records());
  }

  @ParameterizedTest
  @CsvSource({"-5, 10", "3, 21", "12, 23", "3, 27"})
  void zstd_streams_of_any_level_and_window_are_readable(int level, int windowLog)
      throws IOException {
    ByteBuffer text = numbers(20_000);
    ByteArrayOutputStream frame = new ByteArrayOutputStream();
    try (OutputStream zstd = new ZstdOutputStream(frame, level).setWindowLog(windowLog)) {
      zstd.write(text.array());
    }

    assertEquals(
        text, PayloadFormat.ZSTD.decompress(ByteBuffer.wrap(frame.toByteArray()), text.limit()));
  }

  @Test
  void the_zstd_encoder_in_java_keeps_its_matches_within_the_window_of_a_large_batch() {
    ByteBuffer text = numbers(400_000);
    GrowableByteArray source = new GrowableByteArray(0, 0);
    source.write(text);
    GrowableByteArray frame = new GrowableByteArray(0, 0);

    new ZstdEncoder.PureJava().compress(source, frame);

    assertEquals(text, PayloadFormat.ZSTD.decompress(frame.detachBuffer(), text.limit()));
  }

  @Test
  void the_native_zstd_encoder_is_used_where_it_can_be_loaded() {
    assertInstanceOf(ZstdEncoder.Native.class, ZstdEncoder.AVAILABLE);
  }

  /** Returns a text of about 9 bytes for each number, which has matches at all distances. */
  private static ByteBuffer numbers(int count) {
    StringBuilder text = new StringBuilder();
    new Random(count).ints(count, 0, count).forEach(it -> text.append("no ").append(it));
    return Batches.bytes(text.toString());
  }
}
