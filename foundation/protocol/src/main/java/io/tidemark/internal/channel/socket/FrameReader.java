package io.tidemark.internal.channel.socket;

import io.tidemark.internal.memory.DirectMemory;
import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.function.Consumer;
import java.util.function.IntFunction;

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
  private long received;
  private IntFunction<byte[]> arrays = byte[]::new;
  private volatile ByteBuffer frame;

  /**
   * @param maxFrameBytes maximum size of a frame, without its length field
   */
  FrameReader(Source socket, int maxFrameBytes) {
    this.socket = socket;
    this.maxFrameBytes = maxFrameBytes;
  }

  /** Changes the maximum size, from the next frame on. */
  void allow(int frameBytes) {
    maxFrameBytes = frameBytes;
  }

  /**
   * Sets where the arrays for subsequent frames come from. An array may be larger than requested,
   * and need not be zeroed.
   */
  void takeArraysFrom(IntFunction<byte[]> source) {
    arrays = source;
  }

  /** Returns the memory that a partly received frame occupies. Any thread may call this method. */
  int bufferedBytes() {
    ByteBuffer incomplete = frame;
    return incomplete == null ? 0 : incomplete.capacity();
  }

  /**
   * Reads once, and returns whether more data is likely to wait.
   *
   * @throws EOFException when the other side has closed the connection
   * @throws IllegalArgumentException when a length is out of range
   */
  boolean read(Consumer<ByteBuffer> receiver) throws IOException {
    ByteBuffer buffer = readBytes(BUFFER_BYTES);
    // Three quarters count as full, because a read through TLS never fills the whole buffer.
    boolean wasFull = buffer.remaining() >= BUFFER_BYTES * 3 / 4;
    received += buffer.remaining();
    while (takeFrame(buffer)) {
      ByteBuffer whole = frame;
      frame = null;
      header.clear();
      receiver.accept(whole.flip());
    }
    return wasFull;
  }

  /** Reads once, without regard to frames. The result is valid until this thread reads again. */
  ByteBuffer readBytes(int most) throws IOException {
    ByteBuffer buffer = BUFFER.get().clear().limit(most);
    if (socket.read(buffer) < 0) {
      throw new EOFException("the other side closed the connection");
    }
    return buffer.flip();
  }

  /** Moves bytes into the current frame, and returns whether that frame is now complete. */
  private boolean takeFrame(ByteBuffer buffer) {
    while (header.hasRemaining() && buffer.hasRemaining()) {
      header.put(buffer.get());
    }
    if (header.hasRemaining()) {
      return false;
    }
    int length = header.getInt(0);
    if (length < 1 || length > maxFrameBytes) {
      throw new IllegalArgumentException(
          "a frame has " + length + " bytes; allowed: 1 to " + maxFrameBytes + " bytes");
    }
    int capacity = (int) Math.min(length, 2 * received);
    if (frame == null) {
      frame = ByteBuffer.wrap(arrays.apply(capacity)).slice(0, capacity);
    } else if (frame.capacity() < length && frame.remaining() < buffer.remaining()) {
      frame = ByteBuffer.allocate(capacity).put(frame.flip());
    }
    FrameFormat.move(buffer, frame);
    return frame.position() == length;
  }
}
