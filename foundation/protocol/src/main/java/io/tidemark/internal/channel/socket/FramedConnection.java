package io.tidemark.internal.channel.socket;

import static java.util.concurrent.TimeUnit.NANOSECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;

import io.tidemark.internal.channel.socket.FrameFormat.Frame;
import io.tidemark.internal.dispatch.Trampoline;
import io.tidemark.internal.memory.DirectMemory;
import io.tidemark.internal.protocol.IdentityCheck;
import io.tidemark.internal.protocol.NodeIdentity;
import io.tidemark.internal.security.ConnectionLimits;
import java.io.EOFException;
import java.io.IOException;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.StandardSocketOptions;
import java.nio.ByteBuffer;
import java.nio.channels.CancelledKeyException;
import java.nio.channels.SelectionKey;
import java.nio.channels.SocketChannel;
import java.nio.file.FileSystemException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;

/**
 * A non-blocking TCP connection that carries length-prefixed frames in both directions, optionally
 * over TLS. It sends pings, and closes if the peer is silent for six seconds. A proxy can also use
 * it for the raw bytes of another protocol, without frames or pings.
 *
 * <p>A connection starts with a handshake, during which the frame size and the time are tightly
 * limited because the peer is not yet authenticated. {@link #open} then installs the handler for
 * normal traffic. Any thread may send or close, while reading happens on a selector thread ({@link
 * SelectorLoop}).
 */
public final class FramedConnection implements SelectorLoop.Selectable {
  /**
   * A connection is closed when the other side has sent nothing for this long, not even a ping.
   * This bounds how long a client waits for a vanished host before it looks for the replacement.
   */
  private static final long IDLE_TIMEOUT_NANOS = SECONDS.toNanos(6);

  /**
   * The maximum number of consecutive reads, so that a busy connection cannot starve the others on
   * its thread.
   */
  private static final int MAX_READS = 4;

  /**
   * The maximum size of a proxy's read without TLS. It is small, because an unauthenticated peer
   * can make each connection buffer one such read.
   */
  private static final int MAX_UNFRAMED_READ_BYTES = 32 << 10;

  /**
   * The number of queued bytes at which a write is no longer deferred, because sharing a system
   * call would save less than the delay costs.
   */
  private static final int MAX_DEFERRED_BYTES = 64 << 10;

  /** Receives the frames, on the loop's thread. An exception closes the connection. */
  public interface Handler {
    /** Handles a complete frame with this type byte and content. */
    void handleFrame(byte kind, ByteBuffer body);

    /** Lets the handler act after the socket has connected, and after each read. */
    default void handleProgress() {}

    /** Returns how long to delay the next read for backpressure, or 0 to read now. */
    default long readDelayNanos(long now) {
      return 0;
    }

    /** Runs periodic checks, once a second after the handshake has ended. */
    default void tick(long now) {}
  }

  /** Receives the bytes of a foreign protocol, which has none of our frames and pings. */
  public interface UnframedHandler extends Handler {
    /** Handles the bytes of one read. The buffer is valid only during the call. */
    void handleBytes(ByteBuffer bytes);

    /** Returns whether to keep the connection for sending after the peer's last byte. */
    default boolean staysOpenAfterEndOfInput() {
      return false;
    }

    @Override
    default void handleFrame(byte kind, ByteBuffer body) {
      throw new IllegalStateException("this connection has no frames");
    }
  }

  private final SocketChannel socket;
  private final @Nullable TlsSession tls;
  private final Consumer<String> faultReporter;
  private final SocketWriteQueue writeQueue;
  private final FrameReader frameReader;
  private final CompletableFuture<String> closed = new CompletableFuture<>();
  private final Runnable flushTask = this::flush;
  private volatile @Nullable Handler handler;
  private volatile @Nullable SelectorLoop loop;

  /** The loop that serves the connection after the handshake; null until then. */
  private volatile @Nullable SelectorLoop servingLoop;

  private @Nullable SelectionKey key;
  private volatile Runnable cancelHandshakeDeadline = () -> {};
  private volatile long lastReceivedAtNanos;

  /** How many frames have arrived during the handshake. Only the handshake's loop uses it. */
  private int handshakeFrames;

  private volatile boolean connected;
  private volatile boolean connectionRefused;
  private volatile boolean peerRejected;
  private volatile int protocolVersion;
  private volatile String kind = "";

  /** The peer's cluster identity, or null if it has not presented one. */
  private volatile @Nullable NodeIdentity peerIdentity;

  /**
   * Wraps a socket that has just been accepted, or is yet to be connected.
   *
   * @param tls the TLS session, or null for plain TCP
   * @param faultReporter receives a description of each fault, such as a protocol violation by the
   *     peer
   */
  public FramedConnection(
      SocketChannel socket, @Nullable TlsSession tls, Consumer<String> faultReporter) {
    this.socket = socket;
    this.tls = tls;
    this.faultReporter = faultReporter;
    this.writeQueue = new SocketWriteQueue(socket, tls);
    this.frameReader = new FrameReader(sourceOf(socket, tls), ConnectionLimits.MAX_HANDSHAKE_BYTES);
  }

  /**
   * Registers the socket with the loop that runs the handshake. Call this method before any other.
   */
  public void registerWith(SelectorLoop handshakeLoop) {
    try {
      moveTo(handshakeLoop);
    } catch (IOException | CancelledKeyException e) {
      handleException(e);
    }
  }

  /**
   * Starts the handshake, on the loop's thread.
   *
   * @param target where to connect; null for an accepted socket
   */
  public void startHandshake(Handler handshake, @Nullable InetSocketAddress target) {
    handler = handshake;
    scheduleHandshakeDeadline(1);
    closed.thenRun(() -> cancelHandshakeDeadline.run());
    try {
      socket.setOption(StandardSocketOptions.TCP_NODELAY, true);
      socket.setOption(StandardSocketOptions.SO_KEEPALIVE, true);
      changeInterest(target == null ? SelectionKey.OP_READ : SelectionKey.OP_CONNECT, 0);
      if (target != null && socket.connect(target)) {
        handleConnected();
      }
    } catch (IOException | RuntimeException e) {
      handleException(e);
    }
  }

  /**
   * Closes the connection if its handshake has not ended after one more period. A handshake in
   * which the peer has sent a whole frame meanwhile, or anything with TLS, gets another period. A
   * starting node with little CPU time runs dozens of handshakes at once, and abandoning them would
   * only add to its work.
   */
  private void scheduleHandshakeDeadline(int period) {
    long receivedAtBefore = lastReceivedAtNanos;
    int framesBefore = handshakeFrames;
    cancelHandshakeDeadline =
        currentLoop()
            .schedule(
                ConnectionLimits.HANDSHAKE_TIMEOUT_NANOS,
                () -> {
                  boolean isProgressing =
                      handshakeFrames != framesBefore
                          || (tls != null && lastReceivedAtNanos != receivedAtBefore);
                  if (isProgressing
                      && period < ConnectionLimits.MAX_HANDSHAKE_PERIODS
                      && !closed.isDone()) {
                    scheduleHandshakeDeadline(period + 1);
                  } else {
                    long seconds =
                        NANOSECONDS.toSeconds(period * ConnectionLimits.HANDSHAKE_TIMEOUT_NANOS);
                    fail("no greeting within " + seconds + " s");
                  }
                });
  }

  /** Makes the connection read frames into pooled arrays. Call this method before {@link #open}. */
  public void useBufferPool(FrameBufferPool pool) {
    frameReader.setAllocator(pool::acquire);
  }

  /**
   * Ends the handshake, and installs the handler and the frame size limit for normal traffic. The
   * connection moves to the given loop after the current read.
   */
  public void open(SelectorLoop newLoop, Handler newHandler, int maxFrameBytes) {
    cancelHandshakeDeadline.run();
    frameReader.setMaxFrameBytes(maxFrameBytes);
    handler = newHandler;
    servingLoop = newLoop;
  }

  /** Registers the socket with another selector loop, for the same events as before. */
  private synchronized void moveTo(SelectorLoop newLoop) throws IOException {
    int interests = 0;
    if (key != null) {
      interests = key.interestOps();
      key.cancel();
    }
    loop = newLoop;
    key = newLoop.register(socket, this);
    changeInterest(interests, 0);
  }

  /**
   * Adds and removes the {@link SelectionKey} operations for which the selector watches the socket.
   */
  private synchronized void changeInterest(int addedOps, int removedOps) {
    if (key == null) {
      throw new IllegalStateException("the socket must first be registered with a selector loop");
    }
    try {
      key.interestOps((key.interestOps() & ~removedOps) | addedOps);
      currentLoop().wakeUp();
    } catch (CancelledKeyException e) {
      // Another thread has closed the connection.
      return;
    }
  }

  /**
   * Sends a frame without blocking. The frame is lost only if the connection closes, which it also
   * does when the write queue is full. A caller with a large frame therefore checks {@link
   * SendLimits#hasRoomFor} first.
   */
  public void send(Frame frame) {
    if (closed.isDone()) {
      return;
    }
    if (!writeQueue.add(frame)) {
      fail("the other side does not read its data");
      return;
    }
    if (servingLoop != null && writeQueue.bufferedBytes() < MAX_DEFERRED_BYTES) {
      // The frames of several partitions then share one system call, and one wake-up of the peer.
      Trampoline.defer(flushTask);
    } else {
      flush();
    }
  }

  /** Writes the queued frames, and leaves the rest to the selector thread if the socket is full. */
  private void flush() {
    try {
      if (!writeQueue.flush()) {
        changeInterest(SelectionKey.OP_WRITE, 0);
      }
    } catch (IOException e) {
      handleException(e);
    }
  }

  /** Queues a small frame even if the write queue is full. It is written with the next frame. */
  public void sendWithNext(Frame frame) {
    writeQueue.addIgnoringLimit(frame);
  }

  @Override
  public void handleReady(SelectionKey selected, long now) {
    try {
      if (selected.isConnectable() && socket.finishConnect()) {
        handleConnected();
      }
      if (selected.isWritable()) {
        // Clear the interest before resuming. Afterwards another thread may write and set it again,
        // and clearing it then would stall the connection.
        changeInterest(0, SelectionKey.OP_WRITE);
        if (!writeQueue.resume()) {
          changeInterest(SelectionKey.OP_WRITE, 0);
        }
      }
      if (selected.isReadable()) {
        read(now);
      }
    } catch (EOFException e) {
      if (handler instanceof UnframedHandler unframed && unframed.staysOpenAfterEndOfInput()) {
        changeInterest(0, SelectionKey.OP_READ);
      } else {
        handleException(e);
      }
    } catch (IOException | RuntimeException e) {
      handleException(e);
    }
  }

  private void handleConnected() throws IOException {
    connected = true;
    changeInterest(SelectionKey.OP_READ, SelectionKey.OP_CONNECT);
    if (tls != null) {
      tls.beginHandshake();
    }
    notifyProgress();
  }

  /**
   * Reads the available data and passes it to the handler, or pauses reading if the handler applies
   * backpressure.
   */
  private void read(long now) throws IOException {
    boolean hasMore = true;
    for (int i = 0; hasMore && i < MAX_READS; i++) {
      long delayNanos = Math.min(currentHandler().readDelayNanos(now), IDLE_TIMEOUT_NANOS);
      // A pause for backpressure must not count as silence of the peer.
      lastReceivedAtNanos = now + delayNanos;
      if (delayNanos > 0) {
        changeInterest(0, SelectionKey.OP_READ);
        currentLoop().schedule(delayNanos, () -> changeInterest(SelectionKey.OP_READ, 0));
        break;
      }
      if (handler instanceof UnframedHandler unframed) {
        unframed.handleBytes(
            frameReader.readBytes(
                tls == null ? MAX_UNFRAMED_READ_BYTES : FrameReader.BUFFER_BYTES));
        hasMore = false;
      } else {
        hasMore = frameReader.read(this::dispatchFrame);
      }
      notifyProgress();
    }
    if (servingLoop != null && servingLoop != loop) {
      moveTo(servingLoop);
    }
  }

  /**
   * Sends any pending TLS messages, and tells the handler that the socket has connected or was
   * read.
   */
  private void notifyProgress() {
    if (tls != null && tls.hasOutput()) {
      send(new Frame(FrameFormat.EMPTY_BUFFER, FrameFormat.EMPTY_BUFFER));
    }
    currentHandler().handleProgress();
  }

  private void dispatchFrame(ByteBuffer frame) {
    if (servingLoop == null) {
      handshakeFrames++;
    }
    byte frameKind = frame.get();
    boolean isPing = frameKind == FrameFormat.PING && servingLoop != null && !frame.hasRemaining();
    if (!isPing && !closed.isDone()) {
      currentHandler().handleFrame(frameKind, frame);
    }
  }

  @Override
  public void tick(long now) {
    if (tls != null && tls.isClosedByPeer()) {
      close("the other side ended TLS");
    }
    if (servingLoop == null || handler instanceof UnframedHandler) {
      return;
    }
    if (now - lastReceivedAtNanos > IDLE_TIMEOUT_NANOS) {
      close("no data received for " + NANOSECONDS.toSeconds(IDLE_TIMEOUT_NANOS) + " s");
    } else {
      send(FrameFormat.encodePing());
      currentHandler().tick(now);
    }
  }

  /**
   * Closes the connection after an exception, and reports a fault unless the connection was simply
   * lost.
   */
  private void handleException(Exception e) {
    connectionRefused |= e instanceof ConnectException;
    boolean isNetworkError =
        e instanceof IOException
            && !(e instanceof SSLException || e instanceof FileSystemException);
    if (isNetworkError || e instanceof CancelledKeyException) {
      close(e.toString());
    } else if (e.getClass() == IllegalArgumentException.class) {
      fail(String.valueOf(e.getMessage()));
    } else {
      fail(e.toString());
    }
  }

  /** Reports a fault of the peer, and closes the connection. */
  public void fail(String reason) {
    if (!closed.isDone()) {
      faultReporter.accept("closed: " + reason);
    }
    close(reason);
  }

  @Override
  public void close(String reason) {
    flushBeforeClosing();
    writeQueue.discard();
    SelectorLoop.closeQuietly(socket);
    if (closed.complete(reason) && loop != null) {
      loop.wakeUp();
    }
  }

  /** Writes deferred frames, such as a last response, as far as the socket accepts them now. */
  private void flushBeforeClosing() {
    try {
      if (servingLoop != null) {
        writeQueue.flush();
      }
    } catch (IOException | RuntimeException connectionIsBroken) {
      // The frames are lost, like all others that are in transit when a connection fails.
      return;
    }
  }

  /**
   * Returns a stage that completes with the reason when the connection closes, on the closing
   * thread.
   */
  public CompletionStage<String> closed() {
    return closed;
  }

  /**
   * Returns whether the TCP connection was established, even if the handshake failed afterwards.
   */
  public boolean wasConnected() {
    return connected;
  }

  /**
   * Returns whether the remote host refused the connection, which means that no process listens on
   * the port.
   */
  public boolean wasRefused() {
    return connectionRefused;
  }

  /** Returns the memory that unsent frames occupy, or 0 after closing. */
  public long unsentBytes() {
    return closed.isDone() ? 0 : writeQueue.bufferedBytes();
  }

  /** Returns the memory that partly received and unsent frames occupy, or 0 after closing. */
  public long bufferedBytes() {
    return closed.isDone() ? 0 : frameReader.bufferedBytes() + writeQueue.bufferedBytes();
  }

  /**
   * Records and checks the peer's cluster identity. If the peer is rejected, closes the connection
   * and returns false.
   */
  public boolean admitPeer(@Nullable NodeIdentity presented, IdentityCheck identityCheck) {
    peerIdentity = presented;
    var rejection =
        identityCheck.check(presented == null ? NodeIdentity.UNKNOWN : presented).orElse(null);
    if (rejection == null) {
      return true;
    }
    peerRejected = true;
    if (rejection.isPermanent()) {
      fail(rejection.reason());
    } else {
      close(rejection.reason());
    }
    return false;
  }

  public void setPeerIdentity(@Nullable NodeIdentity identity) {
    peerIdentity = identity;
  }

  /** Returns the peer's cluster identity, or null if it has not presented one. */
  public @Nullable NodeIdentity peerIdentity() {
    return peerIdentity;
  }

  /** Returns whether this side has closed the connection because of the peer's cluster identity. */
  public boolean wasRejected() {
    return peerRejected;
  }

  public void setKind(String requestedKind) {
    kind = requestedKind;
  }

  /** Returns the kind of connection that the peer has asked for, if this side has accepted it. */
  public String kind() {
    return kind;
  }

  public void setProtocolVersion(int agreedVersion) {
    protocolVersion = agreedVersion;
  }

  /** Returns the protocol version on which the handshake has agreed. */
  public int protocolVersion() {
    return protocolVersion;
  }

  public InetAddress peerAddress() {
    return socket.socket().getInetAddress();
  }

  /** Returns the peer's IP address as text. */
  public String peerHost() {
    return peerAddress().getHostAddress();
  }

  /** Returns the TLS session, or null for plain TCP. */
  public @Nullable TlsSession tls() {
    return tls;
  }

  private static FrameReader.Source sourceOf(SocketChannel socket, @Nullable TlsSession tls) {
    DirectMemory.Transfer read = (slice, done) -> socket.read(slice);
    FrameReader.Source raw = buffer -> DirectMemory.transfer(buffer, read);
    return tls == null ? raw : plain -> tls.read(raw, plain);
  }

  private SelectorLoop currentLoop() {
    SelectorLoop current = loop;
    if (current == null) {
      throw new IllegalStateException("the socket must first be registered with a selector loop");
    }
    return current;
  }

  private Handler currentHandler() {
    Handler current = handler;
    if (current == null) {
      throw new IllegalStateException("a connection has no events before its handshake starts");
    }
    return current;
  }
}
