package io.tidemark.internal.channel.socket;

import io.tidemark.internal.channel.socket.FrameFormat.Frame;
import io.tidemark.internal.memory.DirectMemory;
import io.tidemark.internal.record.FileRegion;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.WritableByteChannel;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Queues the outgoing frames of one non-blocking socket, up to a memory limit.
 *
 * <p>To avoid waking another thread, the sending thread writes to the socket itself if no other
 * thread is writing. When the socket is full, or the sending thread has written 1 MiB, the selector
 * thread takes over and writes the rest.
 *
 * <p>Invariant: only one thread writes at a time, namely the one that holds the {@code turn} flag.
 */
public final class SocketWriteQueue {
  /**
   * Limit for waiting data. Further messages are dropped, so that a peer that does not read cannot
   * fill the memory.
   */
  public static final long MAX_BYTES = 64L << 20;

  /** The minimum memory that is charged for a queued frame, to account for its objects. */
  private static final int MIN_FRAME_BYTES = 256;

  /** Shared by all connections that a thread writes to, so that an idle one needs no memory. */
  private static final ThreadLocal<ByteBuffer> BUFFER =
      ThreadLocal.withInitial(() -> DirectMemory.allocate(FrameReader.BUFFER_BYTES));

  /** Maximum number of bytes that a sender writes before it continues its own work. */
  private static final int SENDER_BYTES = 1 << 20;

  private final WritableByteChannel socket;
  private final Queue<Frame> queue = new ConcurrentLinkedQueue<>();
  private final AtomicLong queuedBytes = new AtomicLong();
  private final AtomicBoolean turn = new AtomicBoolean();

  /** Null without TLS. */
  private final TlsSession tls;

  /** The bytes that a full socket did not accept. */
  private volatile ByteBuffer unsent = FrameFormat.NOTHING;

  private Frame current;
  private int currentBytes;

  /** How many bytes of the current frame's regions are written. */
  private int transferred;

  /** Whether the connection is being closed. Guarded by this object's lock. */
  private boolean discarded;

  SocketWriteQueue(WritableByteChannel socket, TlsSession tls) {
    this.socket = socket;
    this.tls = tls;
  }

  /** The memory of all that is not written yet. */
  long bufferedBytes() {
    return queuedBytes.get() + unsent.capacity();
  }

  private static int memoryOf(Frame frame) {
    // File regions count too. Otherwise a client that never reads could cause endless disk reads.
    return Math.max(MIN_FRAME_BYTES, frame.bytes());
  }

  /** Frees the waiting frames. Call it before the socket is closed. */
  synchronized void discard() {
    discarded = true;
    queue.clear();
  }

  /**
   * Adds a frame at the end. Returns false when the limit is reached; each thread may exceed it by
   * one frame.
   */
  boolean add(Frame frame) {
    if (queuedBytes.get() + frame.bytes() > MAX_BYTES) {
      return false;
    }
    addAnyway(frame);
    return true;
  }

  /** Adds a small frame that must not be dropped. */
  void addAnyway(Frame frame) {
    queuedBytes.addAndGet(memoryOf(frame));
    queue.add(frame);
  }

  /**
   * Writes the waiting data, unless another thread is doing so.
   *
   * @return false when the socket is full, or this call has taken long; the caller then keeps the
   *     turn until {@link #resume}
   */
  boolean flush() throws IOException {
    while (!queue.isEmpty() && turn.compareAndSet(false, true)) {
      if (!write()) {
        return false;
      }
      turn.set(false);
    }
    return true;
  }

  /** Continues when the socket accepts data again. Only the thread with the turn may call it. */
  boolean resume() throws IOException {
    if (!write()) {
      return false;
    }
    turn.set(false);
    return flush();
  }

  private boolean write() throws IOException {
    if (unsent.hasRemaining()) {
      send(unsent);
      if (unsent.hasRemaining()) {
        return false;
      }
      unsent = FrameFormat.NOTHING;
    }
    for (int written = 0; written < SENDER_BYTES; ) {
      if (current == null && queue.isEmpty()) {
        return true;
      }
      if (tls == null && isAtRegions()) {
        written += current.bytes() - transferred;
        if (!transfer(this::sendFile)) {
          return false;
        }
        continue;
      }
      ByteBuffer bytes = tls == null ? fill() : tls.encrypt(fill());
      written += send(bytes);
      if (bytes.hasRemaining()) {
        unsent = FrameFormat.copy(bytes);
        return false;
      }
    }
    return current == null && queue.isEmpty();
  }

  private int send(ByteBuffer bytes) throws IOException {
    return DirectMemory.transfer(bytes, (slice, done) -> socket.write(slice));
  }

  private boolean isAtRegions() {
    return current != null && !current.head().hasRemaining() && !current.tail().hasRemaining();
  }

  /**
   * Transfers more of the current frame's file regions, and returns whether the frame is complete.
   */
  private boolean transfer(FileRegion.Target target) throws IOException {
    transferred += FileRegion.transfer(current.regions(), transferred, target);
    if (transferred < current.bytes()) {
      return false;
    }
    finishFrame();
    return true;
  }

  private void finishFrame() {
    current = null;
    transferred = 0;
    queuedBytes.addAndGet(-currentBytes);
  }

  /**
   * Synchronized with {@link #discard}, because {@code transferTo} does not lock the socket. If the
   * socket closed meanwhile, the bytes could go to a file that has reused its descriptor.
   */
  private synchronized long sendFile(FileChannel file, long position, long count)
      throws IOException {
    if (discarded) {
      throw new IOException("the connection is closed");
    }
    return file.transferTo(position, count, socket);
  }

  /**
   * Reads a file region into the write buffer, because TLS encryption rules out a zero-copy
   * transfer.
   */
  private static long readFile(FileChannel file, long position, long count) throws IOException {
    ByteBuffer buffer = BUFFER.get();
    int read =
        DirectMemory.transfer(
            buffer.limit((int) Math.min(buffer.capacity(), buffer.position() + count)),
            (slice, done) -> file.read(slice, position + done));
    buffer.limit(buffer.capacity());
    return read;
  }

  private ByteBuffer fill() throws IOException {
    ByteBuffer buffer = BUFFER.get().clear();
    while (buffer.hasRemaining()) {
      if (current == null) {
        current = queue.poll();
        if (current == null) {
          break;
        }
        currentBytes = memoryOf(current);
      }
      FrameFormat.move(current.head(), buffer);
      FrameFormat.move(current.tail(), buffer);
      if (current.bytes() == 0) {
        finishFrame();
      } else if (tls == null) {
        break;
      } else if (isAtRegions()) {
        transfer(SocketWriteQueue::readFile);
      }
    }
    return buffer.flip();
  }
}
