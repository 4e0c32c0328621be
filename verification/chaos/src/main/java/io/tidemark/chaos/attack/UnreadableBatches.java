package io.tidemark.chaos.attack;

import io.tidemark.common.Compression;
import io.tidemark.internal.record.RecordBatch;
import java.nio.ByteBuffer;
import java.util.HexFormat;
import java.util.List;
import java.util.zip.CRC32C;

/**
 * Batches that a decompression library reads, but that would stop some consumer or overflow its
 * stack. Each has one well-formed record and the right checksum, so only the leader's rule for
 * compressed payloads keeps it out of the log.
 */
final class UnreadableBatches {
  /** The ID of the requests with these batches, by which their responses are recognized. */
  static final int REQUEST_ID = 0x7e7e7e7e;

  private static final String RECORD = "0c000000010100";
  private static final String GZIP_HEADER = "1f8b08000000000000ff";
  private static final String EMPTY_MEMBER = GZIP_HEADER + "0300 00000000 00000000";
  private static final String MEMBER = GZIP_HEADER + "010700f8ff" + RECORD + "7cee1542 07000000";
  private static final String LZ4_BLOCKS = "07000080" + RECORD + "00000000";
  private static final String ZSTD_BLOCK = "390000" + RECORD;

  static final List<ByteBuffer> ALL =
      List.of(
          batch(Compression.GZIP, EMPTY_MEMBER.repeat(9_000) + MEMBER),
          batch(Compression.GZIP, EMPTY_MEMBER + MEMBER),
          // An empty block.
          batch(
              Compression.SNAPPY,
              "82534e4150505900 00000001 00000001 00000001 00 00000009 0718" + RECORD),
          // Linked blocks, and a skippable frame.
          batch(Compression.LZ4, "04224d18 4040c0" + LZ4_BLOCKS),
          batch(Compression.LZ4, "502a4d18 00000000 04224d18 604082" + LZ4_BLOCKS),
          // A window of 256 MiB, a wrong content size, and a dictionary field.
          batch(Compression.ZSTD, "28b52ffd 0090" + ZSTD_BLOCK),
          batch(Compression.ZSTD, "28b52ffd 2008" + ZSTD_BLOCK),
          batch(Compression.ZSTD, "28b52ffd 010000" + ZSTD_BLOCK));

  private UnreadableBatches() {}

  private static ByteBuffer batch(Compression codec, String hex) {
    byte[] payload = HexFormat.of().parseHex(hex.replace(" ", ""));
    ByteBuffer batch = ByteBuffer.allocate(RecordBatch.HEADER_BYTES + payload.length);
    batch.put(ExtremeRequestGenerator.buildBatch(0).limit(RecordBatch.HEADER_BYTES)).put(payload);
    // The header has the length at 8, the checksum at 17, and the attributes at 21.
    batch.flip().putInt(8, batch.limit() - 12).putShort(21, (short) codec.id());
    CRC32C checksum = new CRC32C();
    checksum.update(batch.duplicate().position(21));
    return batch.putInt(17, (int) checksum.getValue());
  }
}
