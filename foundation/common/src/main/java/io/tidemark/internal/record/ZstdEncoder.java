package io.tidemark.internal.record;

import com.github.luben.zstd.Zstd;
import io.airlift.compress.zstd.ZstdCompressor;

/**
 * Writes Zstandard frames (RFC 8878), whether or not this JVM can load native code.
 *
 * <p>The reference implementation is preferred, because it is faster. It must be unpacked into the
 * temporary folder, which fails if that folder is read-only or forbids execution. Akka would end
 * the JVM at that error, so an implementation in Java takes over.
 */
interface ZstdEncoder {
  /** The implementation that this JVM uses, which is chosen at the first batch. */
  ZstdEncoder AVAILABLE = load();

  /** Compresses all bytes of the source and appends the frame to the target. */
  void compress(GrowableByteArray source, GrowableByteArray target);

  private static ZstdEncoder load() {
    try {
      return new Native();
    } catch (LinkageError e) {
      return new PureJava();
    }
  }

  /** The reference implementation, through zstd-jni. */
  final class Native implements ZstdEncoder {
    // This call fails if the native code cannot be loaded, or if the application's zstd-jni is old.
    private final int level = Zstd.defaultCompressionLevel();

    @Override
    public void compress(GrowableByteArray source, GrowableByteArray target) {
      long bound = Zstd.compressBound(source.writtenBytes());
      target.reserve((int) Math.min(bound, GrowableByteArray.MAX_BYTES));
      long written =
          Zstd.compressByteArray(
              target.array(),
              target.size(),
              target.array().length - target.size(),
              source.array(),
              source.headerBytes(),
              source.writtenBytes(),
              level);
      if (Zstd.isError(written)) {
        throw new IllegalStateException("zstd: " + Zstd.getErrorName(written));
      }
      target.advance((int) written);
    }
  }

  /** The implementation of aircompressor. */
  final class PureJava implements ZstdEncoder {
    @Override
    public void compress(GrowableByteArray source, GrowableByteArray target) {
      target.writeCompressed(
          new ZstdCompressor(), source.array(), source.headerBytes(), source.writtenBytes());
    }
  }
}
