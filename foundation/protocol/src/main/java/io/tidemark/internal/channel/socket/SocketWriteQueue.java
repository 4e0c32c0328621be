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
import org.jspecify.annotations.Nullable;

/**
 * Queues the outgoing frames of one non-blocking socket, up to {@link SendLimits#MAX_BYTES}.
 *
 * <p>To avoid waking another thread, the sending thread writes to the socket itself if no other
 * thread is writing. When the socket is full, or the sending thread has written 1 MiB, the selector
 * thread takes over and writes the rest.
 *
 * <p>Invariant: only one thread writes at a time, namely the one that holds {@code writeLock}.
 */
final class SocketWriteQueue {
  /** The minimum memory that is charged for a queued frame, to account for its objects. */
  private static final int MIN_FRAME_BYTES = 256;

  /**
   * The write buffer. All connections of a thread share it, so an idle connection needs no memory.
   */
  private static final ThreadLocal<ByteBuffer> BUFFER =
      ThreadLocal.withInitial(() -> DirectMemory.allocate(FrameReader.BUFFER_BYTES));

  /** Maximum number of bytes that a sender writes before it continues its own work. */
  private static final int MAX_BYTES_PER_WRITE = 1 << 20;

  private final WritableByteChannel socket;
  private final Queue<Frame> queue = new ConcurrentLinkedQueue<>();
  private final AtomicLong queuedBytes = new AtomicLong();
  private final AtomicBoolean writeLock = new AtomicBoolean();

  /** The TLS session, or null for plain TCP. */
  private final @Nullable TlsSession tls;

  /** The bytes that a full socket did not accept. */
  private volatile ByteBuffer unsent = FrameFormat.EMPTY_BUFFER;

  /** The partly written frame, or null between two frames. */
  private @Nullable Frame currentFrame;

  private int currentFrameMemory;

  /** How many bytes of the current frame's regions are written. */
  private int transferredRegionBytes;

  /** Whether the connection is being closed. Guarded by this object's lock. */
  private boolean discarded;

  SocketWriteQueue(WritableByteChannel socket, @Nullable TlsSession tls) {
    this.socket = socket;
    this.tls = tls;
  }

  /** Returns the memory that is charged for all unwritten data. */
  long bufferedBytes() {
    return queuedBytes.get() + unsent.capacity();
  }

  private static int memoryOf(Frame frame) {
    // File regions count too. Otherwise a client that never reads could cause endless disk reads.
    return Math.max(MIN_FRAME_BYTES, frame.sizeInBytes());
  }

  /**
   * Drops the queued frames, and prevents further file transfers. Call this method before closing
   * the socket.
   */
  synchronized void discard() {
    discarded = true;
    queue.clear();
  }

  /**
   * Queues a frame, or returns false if that would exceed the memory limit. Concurrent threads may
   * each exceed the limit by one frame.
   */
  boolean add(Frame frame) {
    if (queuedBytes.get() + frame.sizeInBytes() > SendLimits.MAX_BYTES) {
      return false;
    }
    addIgnoringLimit(frame);
    return true;
  }

  /**
   * Queues a frame regardless of the memory limit. Use this only for small frames that must not be
   * lost.
   */
  void addIgnoringLimit(Frame frame) {
    queuedBytes.addAndGet(memoryOf(frame));
    queue.add(frame);
  }

  /**
   * Writes the queued frames, unless another thread is doing so.
   *
   * @return false if the socket is full or this call has written 1 MiB. The write lock then stays
   *     held, and the selector thread must call {@link #resume}
   */
  boolean flush() throws IOException {
    while (!queue.isEmpty() && writeLock.compareAndSet(false, true)) {
      if (!write()) {
        return false;
      }
      writeLock.set(false);
    }
    return true;
  }

  /**
   * Continues an incomplete {@link #flush} once the socket is writable, and takes over its write
   * lock. Returns false if it must be called again.
   */
  boolean resume() throws IOException {
    if (!write()) {
      return false;
    }
    writeLock.set(false);
    return flush();
  }

  /**
   * Writes frames until the socket is full or about 1 MiB is written, and returns whether nothing
   * is left. The caller must hold the write lock.
   */
  private boolean write() throws IOException {
    if (unsent.hasRemaining()) {
      writeToSocket(unsent);
      if (unsent.hasRemaining()) {
        return false;
      }
      unsent = FrameFormat.EMPTY_BUFFER;
    }
    for (int written = 0; written < MAX_BYTES_PER_WRITE; ) {
      if (currentFrame == null && queue.isEmpty()) {
        return true;
      }
      if (tls == null && currentFrame != null && hasOnlyFileRegionsLeft(currentFrame)) {
        written += currentFrame.sizeInBytes() - transferredRegionBytes;
        if (!transferFileRegions(currentFrame, this::sendFile)) {
          return false;
        }
        continue;
      }
      ByteBuffer bytes = tls == null ? fillWriteBuffer() : tls.encrypt(fillWriteBuffer());
      written += writeToSocket(bytes);
      if (bytes.hasRemaining()) {
        unsent = FrameFormat.copyRemaining(bytes);
        return false;
      }
    }
    return currentFrame == null && queue.isEmpty();
  }

  private int writeToSocket(ByteBuffer bytes) throws IOException {
    return DirectMemory.transfer(bytes, (slice, bytesDone) -> socket.write(slice));
  }

  private static boolean hasOnlyFileRegionsLeft(Frame frame) {
    return !frame.head().hasRemaining() && !frame.tail().hasRemaining();
  }

  /**
   * Transfers more of the current frame's file regions, and returns whether the frame is complete.
   */
  private boolean transferFileRegions(Frame frame, FileRegion.Target target) throws IOException {
    transferredRegionBytes += FileRegion.transfer(frame.regions(), transferredRegionBytes, target);
    if (transferredRegionBytes < frame.sizeInBytes()) {
      return false;
    }
    finishFrame();
    return true;
  }

  private void finishFrame() {
    currentFrame = null;
    transferredRegionBytes = 0;
    queuedBytes.addAndGet(-currentFrameMemory);
  }

  /**
   * Transfers a file region to the socket without copying it. This is synchronized with {@link
   * #discard}, because {@code transferTo} does not lock the socket. If the socket closed meanwhile,
   * the bytes could go to a file that has reused its descriptor.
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
    int bytesRead =
        DirectMemory.transfer(
            buffer.limit((int) Math.min(buffer.capacity(), buffer.position() + count)),
            (slice, bytesDone) -> file.read(slice, position + bytesDone));
    buffer.limit(buffer.capacity());
    return bytesRead;
  }

  /**
   * Copies queued frames into the thread's write buffer, and returns that buffer. Without TLS, it
   * stops at a frame's file regions, which are sent without a copy.
   */
  private ByteBuffer fillWriteBuffer() throws IOException {
    ByteBuffer buffer = BUFFER.get().clear();
    while (buffer.hasRemaining()) {
      if (currentFrame == null) {
        currentFrame = queue.poll();
        if (currentFrame == null) {
          break;
        }
        currentFrameMemory = memoryOf(currentFrame);
      }
      FrameFormat.moveBytes(currentFrame.head(), buffer);
      FrameFormat.moveBytes(currentFrame.tail(), buffer);
      if (currentFrame.sizeInBytes() == 0) {
        finishFrame();
      } else if (tls == null) {
        break;
      } else if (hasOnlyFileRegionsLeft(currentFrame)) {
        transferFileRegions(currentFrame, SocketWriteQueue::readFile);
      }
    }
    return buffer.flip();
  }
}
