package io.tidemark.serialization.internal;

import io.tidemark.internal.record.decompression.DecompressionLimitException;
import io.tidemark.internal.record.decompression.InvalidPayloadException;
import io.tidemark.internal.record.decompression.PayloadFormat;
import io.tidemark.internal.text.RejectedValueException;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.zip.GZIPInputStream;

/**
 * Limits the size to which Akka's Jackson serializer may decompress a value. That serializer
 * decompresses whatever begins like gzip or like its own format for LZ4, regardless of its
 * settings, and Pekko's does the same with Zstandard. All editions apply the same rule, so that
 * their nodes agree on which values are readable. The limit is that of a batch with the default
 * settings: 1 MiB, or 64 times the compressed size if that is more, but at most 16 MiB.
 */
final class CompressedValueLimit {
  private static final long MIN_LIMIT_BYTES = 1 << 20;
  private static final long MAX_LIMIT_BYTES = 16 << 20;
  private static final long MAX_RATIO = 64;

  private static final short GZIP_MAGIC = 0x1f8b;

  /** Precedes the decompressed size, which the serializer allocates before it reads any data. */
  private static final int LZ4_MAGIC = 0x87d96df6;

  private static final int ZSTD_MAGIC = 0x28b52ffd;

  private CompressedValueLimit() {}

  /**
   * Verifies that a value is not compressed, or stays within the limit.
   *
   * @throws IllegalArgumentException otherwise
   */
  static void check(byte[] bytes) {
    if (bytes.length < 2 * Integer.BYTES) {
      return;
    }
    long limit = Math.min(Math.max(MIN_LIMIT_BYTES, MAX_RATIO * bytes.length), MAX_LIMIT_BYTES);
    ByteBuffer header = ByteBuffer.wrap(bytes);
    long size = 0;
    if (header.getInt(0) == LZ4_MAGIC) {
      size = Integer.toUnsignedLong(header.getInt(Integer.BYTES));
    } else if (header.getShort(0) == GZIP_MAGIC) {
      size = measureGzip(bytes, limit);
    } else if (header.getInt(0) == ZSTD_MAGIC) {
      size = measureZstd(bytes, limit);
    }
    if (size > limit) {
      throw new RejectedValueException(
          "the value of %s bytes would decompress to more than %s bytes; make it smaller, or disable the serializer's compression"
              .formatted(bytes.length, limit));
    }
  }

  /** Returns how many bytes the serializer would get, but stops counting beyond the limit. */
  private static long measureGzip(byte[] bytes, long limit) {
    try (var in = new SingleMemberGzip(bytes)) {
      return in.skip(limit + 1);
    } catch (IOException malformed) {
      // The serializer would fail at the same place, which is within the limit. Or it is an
      // application's serializer, whose bytes only happen to begin like gzip.
      return 0;
    }
  }

  /** Returns how many bytes the serializer would allocate, but stops counting beyond the limit. */
  private static long measureZstd(byte[] bytes, long limit) {
    ZstdHeader header = ZstdHeader.of(bytes);
    if (header.dictionaryId() != 0) {
      // Only an application's own serializer can have the dictionary. The Jackson serializer
      // allocates the declared size, and then fails.
      return header.declaredBytes() < 0 ? Long.MAX_VALUE : header.declaredBytes();
    }
    try {
      return PayloadFormat.ZSTD.decompress(ByteBuffer.wrap(bytes), (int) limit).remaining();
    } catch (DecompressionLimitException e) {
      return limit + 1;
    } catch (InvalidPayloadException e) {
      // Unlike with gzip, the serializer need not fail at the same place. It believes a declared
      // size, and reads on after the first frame.
      throw new RejectedValueException(
          "the value must be exactly one valid Zstandard frame: " + e.getMessage());
    }
  }

  /**
   * The fields of a Zstandard frame's header (RFC 8878, section 3.1.1.1), which are 0 if absent.
   *
   * @param declaredBytes unsigned. A field of two bytes is 256 too low, far below any limit
   */
  private record ZstdHeader(long dictionaryId, long declaredBytes) {
    static ZstdHeader of(byte[] frame) {
      int flags = frame[Integer.BYTES] & 0xff;
      boolean isSingleSegment = (flags & 0x20) != 0;
      int idStart = isSingleSegment ? 5 : 6;
      int idLength = (1 << (flags & 3)) / 2;
      int sizeFormat = flags >>> 6;
      int sizeLength = sizeFormat == 0 && !isSingleSegment ? 0 : 1 << sizeFormat;
      return new ZstdHeader(
          littleEndian(frame, idStart, idLength),
          littleEndian(frame, idStart + idLength, sizeLength));
    }

    private static long littleEndian(byte[] bytes, int start, int length) {
      long value = 0;
      for (int index = Math.min(start + length, bytes.length) - 1; index >= start; index--) {
        value = (value << Byte.SIZE) | (bytes[index] & 0xff);
      }
      return value;
    }
  }

  /** The JDK's stream calls itself for each further member, so many members overflow the stack. */
  private static final class SingleMemberGzip extends GZIPInputStream {
    private boolean isReading;

    SingleMemberGzip(byte[] bytes) throws IOException {
      super(new ByteArrayInputStream(bytes));
    }

    @Override
    public int read(byte[] buffer, int offset, int length) throws IOException {
      if (isReading) {
        throw new RejectedValueException("the value has several gzip members; compress it as one");
      }
      isReading = true;
      int count = super.read(buffer, offset, length);
      isReading = false;
      return count;
    }
  }
}
