package io.tidemark.internal.channel.socket;

import io.tidemark.internal.memory.DirectMemory;
import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.function.Consumer;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;

/**
 * Splits the bytes from one socket into length-prefixed frames.
 *
 * <p>Each frame gets its own buffer, so that decoded messages can refer to it without copying. The
 * buffer is at most about twice as large as all the data that this connection has received so far,
 * so a peer cannot exhaust the heap just by declaring large frames. An idle connection holds no
 * buffer.
 */
final class FrameReader {
  static final int BUFFER_BYTES = 256 << 10;

  /**
   * The read buffer. All connections of a thread can share it, because each read consumes it
   * completely.
   */
  private static final ThreadLocal<ByteBuffer> BUFFER =
      ThreadLocal.withInitial(() -> DirectMemory.allocate(BUFFER_BYTES));

  /**
   * A source of bytes. Like a channel, it returns the number of bytes read, or −1 at the end of the
   * stream.
   */
  interface Source {
    int read(ByteBuffer into) throws IOException;
  }

  private final Source socket;
  private final ByteBuffer header = ByteBuffer.allocate(FrameFormat.LENGTH_BYTES);
  private int maxFrameBytes;
  private long totalBytesReceived;
  private IntFunction<byte[]> allocator = byte[]::new;

  /** The partly received frame, or null between two frames. */
  private volatile @Nullable ByteBuffer partialFrame;

  /**
   * Creates a reader for one socket.
   *
   * @param maxFrameBytes maximum size of a frame, without its length field
   */
  FrameReader(Source socket, int maxFrameBytes) {
    this.socket = socket;
    this.maxFrameBytes = maxFrameBytes;
  }

  /** Changes the maximum frame size, from the next frame on. */
  void setMaxFrameBytes(int frameBytes) {
    maxFrameBytes = frameBytes;
  }

  /**
   * Sets where the arrays for subsequent frames come from. An array may be larger than requested,
   * and need not be zeroed.
   */
  void setAllocator(IntFunction<byte[]> newAllocator) {
    allocator = newAllocator;
  }

  /** Returns the memory that a partly received frame occupies. Any thread may call this method. */
  int bufferedBytes() {
    ByteBuffer incomplete = partialFrame;
    return incomplete == null ? 0 : incomplete.capacity();
  }

  /**
   * Reads from the socket once, and passes each completed frame to the receiver. Returns whether
   * the socket probably has more data.
   *
   * @throws EOFException when the other side has closed the connection
   * @throws IllegalArgumentException when a length is out of range
   */
  boolean read(Consumer<ByteBuffer> receiver) throws IOException {
    ByteBuffer buffer = readBytes(BUFFER_BYTES);
    // Three quarters count as full, because a read through TLS never fills the whole buffer.
    boolean wasFull = buffer.remaining() >= BUFFER_BYTES * 3 / 4;
    totalBytesReceived += buffer.remaining();
    for (ByteBuffer completeFrame = fillFrame(buffer);
        completeFrame != null;
        completeFrame = fillFrame(buffer)) {
      partialFrame = null;
      header.clear();
      receiver.accept(completeFrame.flip());
    }
    return wasFull;
  }

  /**
   * Reads raw bytes from the socket once, without splitting them into frames. The returned buffer
   * is valid until this thread reads again.
   */
  ByteBuffer readBytes(int maxBytes) throws IOException {
    ByteBuffer buffer = BUFFER.get().clear().limit(maxBytes);
    if (socket.read(buffer) < 0) {
      throw new EOFException("the other side closed the connection");
    }
    return buffer.flip();
  }

  /** Moves bytes into the current frame. Returns that frame if it is now complete, or else null. */
  private @Nullable ByteBuffer fillFrame(ByteBuffer buffer) {
    while (header.hasRemaining() && buffer.hasRemaining()) {
      header.put(buffer.get());
    }
    if (header.hasRemaining()) {
      return null;
    }
    int length = header.getInt(0);
    if (length < 1 || length > maxFrameBytes) {
      throw new IllegalArgumentException(
          "a frame has " + length + " bytes; allowed: 1 to " + maxFrameBytes + " bytes");
    }
    // Do not trust the declared length, or a peer could reserve memory without sending any data.
    int capacity = (int) Math.min(length, 2 * totalBytesReceived);
    if (partialFrame == null) {
      partialFrame = ByteBuffer.wrap(allocator.apply(capacity)).slice(0, capacity);
    } else if (partialFrame.capacity() < length && partialFrame.remaining() < buffer.remaining()) {
      partialFrame = ByteBuffer.allocate(capacity).put(partialFrame.flip());
    }
    FrameFormat.moveBytes(buffer, partialFrame);
    return partialFrame.position() == length ? partialFrame : null;
  }
}
