package io.tidemark.internal.record;

import io.tidemark.common.Compression;
import io.tidemark.internal.record.decompression.PayloadFormat;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.zip.Deflater;
import java.util.zip.GZIPOutputStream;
import net.jpountz.lz4.LZ4FrameOutputStream;

/**
 * Compresses and decompresses the records of a batch, with the same framing as Kafka. No codec
 * depends on native code, which a container may be unable to load: the library for LZ4 falls back
 * to Java by itself, and {@link ZstdEncoder} does so for Zstandard. {@link PayloadFormat} decides
 * which payloads are valid.
 */
enum CompressionCodec {
  NONE {
    @Override
    void compress(GrowableByteArray source, GrowableByteArray target) {
      target.write(source.array(), source.headerBytes(), source.writtenBytes());
    }

    @Override
    ByteBuffer decompress(ByteBuffer payload, int maxBytes) {
      return payload;
    }
  },

  GZIP {
    @Override
    void compress(GrowableByteArray source, GrowableByteArray target) {
      try (GZIPOutputStream gzip = new GZIPOutputStream(target, GZIP_BUFFER_BYTES)) {
        gzip.write(source.array(), source.headerBytes(), source.writtenBytes());
      } catch (IOException e) {
        // Cannot happen: writing to memory does not fail.
        throw new UncheckedIOException(e);
      }
    }

    @Override
    ByteBuffer decompress(ByteBuffer payload, int maxBytes) {
      return PayloadFormat.GZIP.decompress(payload, maxBytes);
    }
  },

  SNAPPY {
    @Override
    void compress(GrowableByteArray source, GrowableByteArray target) {
      SnappyEncoder.compress(source, target);
    }

    @Override
    ByteBuffer decompress(ByteBuffer payload, int maxBytes) {
      return PayloadFormat.SNAPPY.decompress(payload, maxBytes);
    }
  },

  LZ4 {
    @Override
    void compress(GrowableByteArray source, GrowableByteArray target) {
      try (OutputStream lz4 =
          new LZ4FrameOutputStream(target, LZ4FrameOutputStream.BLOCKSIZE.SIZE_64KB)) {
        lz4.write(source.array(), source.headerBytes(), source.writtenBytes());
      } catch (IOException e) {
        // Cannot happen: writing to memory does not fail.
        throw new UncheckedIOException(e);
      }
    }

    @Override
    ByteBuffer decompress(ByteBuffer payload, int maxBytes) {
      return PayloadFormat.LZ4.decompress(payload, maxBytes);
    }
  },

  ZSTD {
    @Override
    void compress(GrowableByteArray source, GrowableByteArray target) {
      ZstdEncoder.AVAILABLE.compress(source, target);
    }

    @Override
    ByteBuffer decompress(ByteBuffer payload, int maxBytes) {
      return PayloadFormat.ZSTD.decompress(payload, maxBytes);
    }
  };

  private static final int GZIP_BUFFER_BYTES = 8 * 1024;

  static CompressionCodec of(Compression compression) {
    return switch (compression) {
      case NONE -> NONE;
      case GZIP -> GZIP;
      case SNAPPY -> SNAPPY;
      case LZ4 -> LZ4;
      case ZSTD -> ZSTD;
    };
  }

  /**
   * Returns the compression that a batch's attributes specify.
   *
   * @throws CorruptRecordException when there is no codec with this ID; the message names it
   */
  static Compression compressionOf(int attributes) {
    int id = attributes & BatchLayout.COMPRESSION_MASK;
    return switch (id) {
      case 0 -> Compression.NONE;
      case 1 -> Compression.GZIP;
      case 2 -> Compression.SNAPPY;
      case 3 -> Compression.LZ4;
      case 4 -> Compression.ZSTD;
      default -> throw new CorruptRecordException("unknown compression codec %s".formatted(id));
    };
  }

  /**
   * Appends a gzip member to the target, in which the first bytes of the source are only stored.
   */
  static void gzipPartly(
      byte[] source, int from, int length, int storedBytes, GrowableByteArray target) {
    try (AdjustableGzipStream gzip = new AdjustableGzipStream(target)) {
      gzip.writeAtLevel(Deflater.NO_COMPRESSION, source, from, storedBytes);
      gzip.writeAtLevel(
          Deflater.DEFAULT_COMPRESSION, source, from + storedBytes, length - storedBytes);
    } catch (IOException e) {
      // Cannot happen: writing to memory does not fail.
      throw new UncheckedIOException(e);
    }
  }

  private static final class AdjustableGzipStream extends GZIPOutputStream {
    AdjustableGzipStream(OutputStream target) throws IOException {
      super(target, /* syncFlush= */ true);
    }

    void writeAtLevel(int level, byte[] source, int from, int length) throws IOException {
      def.setLevel(level);
      // A deflater applies a new level only after the input that it has, so give it none first.
      flush();
      write(source, from, length);
      flush();
    }
  }

  /** Compresses all bytes of the source and appends the result to the target. */
  abstract void compress(GrowableByteArray source, GrowableByteArray target);

  /**
   * Decompresses the remaining bytes of a payload. Does not change its position.
   *
   * @param maxBytes maximum size of the result
   */
  abstract ByteBuffer decompress(ByteBuffer payload, int maxBytes);
}
