package io.tidemark.internal.record.decompression;

import static io.tidemark.internal.record.decompression.InvalidPayloadException.require;

import java.nio.ByteBuffer;
import java.util.zip.CRC32;
import java.util.zip.DataFormatException;
import java.util.zip.Inflater;

/**
 * Decodes one gzip member (RFC 1952) without optional header fields. librdkafka silently ignores
 * further members, and the JDK's {@code GZIPInputStream} calls itself for each empty one until the
 * stack overflows.
 */
final class GzipDecoder {
  private static final short MAGIC = (short) 0x8b1f;
  private static final byte DEFLATE = 8;

  private GzipDecoder() {}

  static void decode(ByteBuffer in, Output out) {
    require(in.getShort() == MAGIC && in.get() == DEFLATE, "the magic number is wrong");
    require(in.get() == 0, "the header has flags or optional fields, such as a file name");
    in.getInt(); // The modification time.
    in.getShort(); // The compression level and the operating system.
    out.expect(in.getInt(in.limit() - Integer.BYTES));
    inflate(in, out);
    CRC32 checksum = new CRC32();
    checksum.update(out.array(), 0, out.size());
    require(in.getInt() == (int) checksum.getValue(), "the checksum of the content is wrong");
    out.requireSize(Integer.toUnsignedLong(in.getInt()));
  }

  private static void inflate(ByteBuffer in, Output out) {
    Inflater inflater = new Inflater(/* nowrap= */ true);
    try {
      inflater.setInput(in);
      while (!inflater.finished()) {
        require(!inflater.needsInput(), "the frame ends too early");
        // One byte of the padding shows whether a full array has to grow.
        int inflated = inflater.inflate(out.array(), out.size(), out.free() + 1);
        out.reserve(inflated);
        out.advance(inflated);
      }
    } catch (DataFormatException e) {
      throw new InvalidPayloadException("a block is damaged: " + e.getMessage());
    } finally {
      inflater.end();
    }
  }
}
