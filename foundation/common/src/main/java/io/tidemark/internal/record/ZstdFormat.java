package io.tidemark.internal.record;

import com.github.luben.zstd.BufferPool;
import com.github.luben.zstd.RecyclingBufferPool;
import com.github.luben.zstd.Zstd;
import com.github.luben.zstd.ZstdInputStreamNoFinalizer;
import io.airlift.compress.MalformedInputException;
import io.airlift.compress.zstd.ZstdCompressor;
import io.airlift.compress.zstd.ZstdDecompressor;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;

/**
 * Reads and writes Zstandard frames (RFC 8878), whether or not this JVM can load native code.
 *
 * <p>The reference implementation is preferred, because Kafka's clients use it, and so it rejects
 * exactly the damaged frames that they cannot read. It must be unpacked into the temporary folder,
 * which fails if that folder is read-only or forbids execution. Akka would end the JVM at that
 * error, so an implementation in Java takes over. Each of the two reads what the other has written.
 */
interface ZstdFormat {
  /** The implementation that this JVM uses, which is chosen at the first batch. */
  ZstdFormat AVAILABLE = load();

  /** Compresses all bytes of the source and appends the frame to the target. */
  void compress(GrowableByteArray source, GrowableByteArray target);

  /** Decompresses the remaining bytes of a payload to at most {@code maxBytes}. */
  ByteBuffer decompress(ByteBuffer payload, int maxBytes) throws IOException;

  private static ZstdFormat load() {
    try {
      return new Native();
    } catch (LinkageError e) {
      return new PureJava();
    }
  }

  /** The reference implementation, through zstd-jni. */
  final class Native implements ZstdFormat {
    // These calls fail if the native code cannot be loaded, or if the application's zstd-jni is
    // old.
    private final int level = Zstd.defaultCompressionLevel();
    private final BufferPool buffers = RecyclingBufferPool.INSTANCE;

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

    @Override
    public ByteBuffer decompress(ByteBuffer payload, int maxBytes) throws IOException {
      // Read as a stream, because the size in a frame's header can be missing or wrong.
      try (InputStream in =
          new ZstdInputStreamNoFinalizer(new ByteBufferInputStream(payload), buffers)) {
        return BoundedDecompression.readAll(in, payload.remaining(), maxBytes);
      }
    }
  }

  /** The implementation of aircompressor. */
  final class PureJava implements ZstdFormat {
    private static final int HEADER_DESCRIPTOR = 4;
    private static final int SINGLE_SEGMENT_BIT = 0x20;
    private static final int WINDOW_DESCRIPTOR = 5;
    private static final int WINDOW_OF_8_MIB = 13 << 3;

    @Override
    public void compress(GrowableByteArray source, GrowableByteArray target) {
      target.writeCompressed(
          new ZstdCompressor(), source.array(), source.headerBytes(), source.writtenBytes());
    }

    /**
     * Retries with a larger array until the result fits. The library's stream is not used, because
     * it buffers as much as a forged header declares.
     */
    @Override
    public ByteBuffer decompress(ByteBuffer payload, int maxBytes) throws IOException {
      byte[] frames = new byte[payload.remaining()];
      payload.duplicate().get(frames);
      limitDeclaredWindow(frames);
      ZstdDecompressor decompressor = new ZstdDecompressor();
      int capacity = BoundedDecompression.estimateSize(frames.length, maxBytes);
      while (true) {
        byte[] bytes = new byte[capacity];
        try {
          int size = decompressor.decompress(frames, 0, frames.length, bytes, 0, capacity);
          return ByteBuffer.wrap(bytes, 0, size).asReadOnlyBuffer();
        } catch (RuntimeException e) {
          if (!(e instanceof MalformedInputException)
              || !String.valueOf(e.getMessage()).startsWith("Output buffer too small")) {
            throw new IOException(e);
          }
        }
        if (capacity == maxBytes) {
          throw new DecompressionLimitException(frames.length, maxBytes);
        }
        capacity = (int) Math.min(capacity * 2L, maxBytes);
      }
    }

    /**
     * Kafka's client declares a window of up to 128 MiB at the levels above 19. The library refuses
     * more than 8 MiB, although it needs no window when it decompresses into a single array.
     */
    private static void limitDeclaredWindow(byte[] frames) {
      if (frames.length > WINDOW_DESCRIPTOR
          && (frames[HEADER_DESCRIPTOR] & SINGLE_SEGMENT_BIT) == 0
          && Byte.toUnsignedInt(frames[WINDOW_DESCRIPTOR]) > WINDOW_OF_8_MIB) {
        frames[WINDOW_DESCRIPTOR] = WINDOW_OF_8_MIB;
      }
    }
  }
}
