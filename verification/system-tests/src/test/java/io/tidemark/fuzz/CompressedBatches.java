package io.tidemark.fuzz;

import io.tidemark.common.Compression;
import io.tidemark.common.Header;
import io.tidemark.internal.record.RecordBatch;
import io.tidemark.internal.record.RecordBatchBuilder;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.zip.CRC32C;
import net.jpountz.lz4.LZ4FrameOutputStream;

/** Batches that are small on the wire, and large for whoever decompresses or reads them. */
final class CompressedBatches {
  private CompressedBatches() {}

  static Map<String, ByteBuffer> all(Compression codec) throws IOException {
    Map<String, ByteBuffer> all = new LinkedHashMap<>();
    all.put("headers of one record", of(codec, 1, 0, 2_000_000));
    all.put("headers of many records", of(codec, 500, 0, 1_000));
    all.put("empty records", of(codec, 100_000, 0, 0));
    all.put("a value within the limit", of(codec, 1, 1_000_000, 0));
    all.put("a huge value", of(codec, 1, 30_000_000, 0));
    all.put("many batches", repeated(of(codec, 1, 1_000_000, 0), 100));
    ByteBuffer small = of(codec, 1, 0, 0);
    ByteBuffer frame = small.duplicate().position(RecordBatch.HEADER_BYTES);
    all.put("many frames", withPayload(small, repeated(frame, 2_000)));
    if (codec == Compression.LZ4) {
      ByteArrayOutputStream large = new ByteArrayOutputStream();
      try (var out = new LZ4FrameOutputStream(large, LZ4FrameOutputStream.BLOCKSIZE.SIZE_4MB)) {
        out.write(0);
      }
      ByteBuffer declared = ByteBuffer.wrap(large.toByteArray());
      all.put("a frame with large blocks", withPayload(small, declared.duplicate()));
      all.put("frames with large blocks", withPayload(small, repeated(declared, 200)));
    }
    return all;
  }

  static ByteBuffer of(Compression codec, int records, int valueBytes, int headers) {
    RecordBatchBuilder batch = new RecordBatchBuilder(codec, 100);
    for (int i = 0; i < records; i++) {
      batch.append(
          1,
          null,
          ByteBuffer.allocate(valueBytes),
          Collections.nCopies(headers, new Header("", ByteBuffer.allocate(0))));
    }
    return batch.build(0, -1);
  }

  private static ByteBuffer repeated(ByteBuffer part, int times) {
    ByteBuffer all = ByteBuffer.allocate(part.remaining() * times);
    while (all.hasRemaining()) {
      all.put(part.duplicate());
    }
    return all.flip();
  }

  private static ByteBuffer withPayload(ByteBuffer batch, ByteBuffer payload) {
    ByteBuffer whole = ByteBuffer.allocate(RecordBatch.HEADER_BYTES + payload.remaining());
    whole.put(batch.slice(0, RecordBatch.HEADER_BYTES)).put(payload);
    return sealed(whole.flip());
  }

  /** Corrects the length and the checksum in the header. */
  static ByteBuffer sealed(ByteBuffer batch) {
    CRC32C crc = new CRC32C();
    crc.update(batch.duplicate().position(21));
    return batch.putInt(8, batch.limit() - 12).putInt(17, (int) crc.getValue());
  }
}
