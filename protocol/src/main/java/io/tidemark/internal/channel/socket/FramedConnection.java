package io.tidemark.internal.channel.socket;

import io.tidemark.internal.channel.socket.FrameFormat.Frame;
import io.tidemark.internal.protocol.IdentityCheck;
import io.tidemark.internal.protocol.NodeIdentity;
import io.tidemark.internal.security.ConnectionLimits;
import java.io.IOException;
import java.net.ConnectException;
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

/**
 * One socket that carries frames in both directions. It begins with a greeting, within narrow
 * limits, and then gets the handler of its port. Any thread can send or close; the thread of its
 * loop does everything else.
 */
public final class FramedConnection implements SelectorLoop.Selectable {
  /** A connection is closed when the other side has sent nothing for this long, not even a ping. */
  private static final long SILENCE_NANOS = 10_000_000_000L;

  /** After so many reads, the other connections have their turn. */
  private static final int MAX_READS = 4;

  /** Small, because strangers can make us hold one such read for each connection. */
  private static final int UNFRAMED_BYTES = 32 << 10;

  /** Receives the frames, on the loop's thread. An exception closes the connection. */
  public interface Handler {
    void received(byte kind, ByteBuffer body);

    /** Called when the socket has connected, and after each read. */
    default void progressed() {}

    /** How long the next read must wait. */
    default long waitNanos(long now) {
      return 0;
    }

    /** Called once a second. */
    default void tick(long now) {}
  }

  /** Receives the bytes of a foreign protocol, which has none of our frames and pings. */
  public interface Unframed extends Handler {
    /** The bytes are valid only during the call. */
    void received(ByteBuffer bytes);

    @Override
    default void received(byte kind, ByteBuffer body) {
      throw new IllegalStateException("this connection has no frames");
    }
  }

  private final SocketChannel socket;
  private final TlsSession tls;
  private final Consumer<String> faults;
  private final SocketWriteQueue outbox;
  private final FrameReader inbox;
  private final CompletableFuture<String> closed = new CompletableFuture<>();
  private volatile Handler handler;
  private volatile SelectorLoop loop;

  /** The loop that serves it after the greeting; null until then. */
  private volatile SelectorLoop servingLoop;

  private SelectionKey key;
  private Runnable cancelDeadline;
  private volatile long lastReceivedAt;
  private volatile boolean connected;
  private volatile boolean refused;
  private volatile boolean rejected;
  private volatile int version;

  /** Null if the other side has presented none. */
  private volatile NodeIdentity peer;

  /**
   * @param tls null for none
   * @param faults receives what the other side did wrong
   */
  public FramedConnection(SocketChannel socket, TlsSession tls, Consumer<String> faults) {
    this.socket = socket;
    this.tls = tls;
    this.faults = faults;
    this.outbox = new SocketWriteQueue(socket, tls);
    this.inbox =
        new FrameReader(
            tls == null ? socket::read : plain -> tls.read(socket::read, plain),
            ConnectionLimits.GREETING_BYTES);
  }

  /** Must be called first. */
  public void join(SelectorLoop greeter) {
    try {
      moveTo(greeter);
    } catch (IOException | CancelledKeyException e) {
      failed(e);
    }
  }

  /**
   * Starts the greeting, on the loop's thread.
   *
   * @param target where to connect; null for an accepted socket
   */
  public void greet(Handler greeting, InetSocketAddress target) {
    handler = greeting;
    cancelDeadline =
        loop.schedule(ConnectionLimits.GREETING_NANOS, () -> fail("no greeting within 3 s"));
    closed.thenRun(cancelDeadline);
    try {
      socket.setOption(StandardSocketOptions.TCP_NODELAY, true);
      socket.setOption(StandardSocketOptions.SO_KEEPALIVE, true);
      interest(target == null ? SelectionKey.OP_READ : SelectionKey.OP_CONNECT, 0);
      if (target != null && socket.connect(target)) {
        connected();
      }
    } catch (IOException | RuntimeException e) {
      failed(e);
    }
  }

  /** To be called before {@link #open}. */
  public void readInto(FrameBufferPool frames) {
    inbox.takeArraysFrom(frames::take);
  }

  /** Ends the greeting. The connection moves to the other loop after the current read. */
  public void open(SelectorLoop serving, Handler next, int maxFrameBytes) {
    cancelDeadline.run();
    inbox.allow(maxFrameBytes);
    handler = next;
    servingLoop = serving;
  }

  /** Ends the greeting of a connection that only shows that the other side lives. */
  public void keepIdle() {
    open(
        loop,
        (kind, body) -> {
          throw new IllegalArgumentException("this port accepts only pings");
        },
        1);
  }

  private synchronized void moveTo(SelectorLoop other) throws IOException {
    int interests = 0;
    if (key != null) {
      interests = key.interestOps();
      key.cancel();
    }
    loop = other;
    key = other.register(socket, this);
    interest(interests, 0);
  }

  private synchronized void interest(int added, int removed) {
    try {
      key.interestOps(key.interestOps() & ~removed | added);
      loop.wakeUp();
    } catch (CancelledKeyException e) {
      // Another thread has closed the connection.
      return;
    }
  }

  /** The frame is lost if the connection ends first, or if the other side does not read. */
  public void send(Frame frame) {
    if (closed.isDone()) {
      return;
    }
    if (!outbox.add(frame)) {
      faults.accept("the other side does not read its data, so messages to it are dropped");
      return;
    }
    try {
      if (!outbox.flush()) {
        interest(SelectionKey.OP_WRITE, 0);
      }
    } catch (IOException e) {
      failed(e);
    }
  }

  /** Adds a small frame that must not be dropped. It is written with the next one. */
  public void sendWithNext(Frame frame) {
    outbox.addAnyway(frame);
  }

  @Override
  public void ready(SelectionKey selected, long now) {
    try {
      if (selected.isConnectable() && socket.finishConnect()) {
        connected();
      }
      if (selected.isWritable()) {
        // Before another thread may write, because that thread may need this interest again.
        interest(0, SelectionKey.OP_WRITE);
        if (!outbox.resume()) {
          interest(SelectionKey.OP_WRITE, 0);
        }
      }
      if (selected.isReadable()) {
        read(now);
      }
    } catch (IOException | RuntimeException e) {
      failed(e);
    }
  }

  private void connected() throws IOException {
    connected = true;
    interest(SelectionKey.OP_READ, SelectionKey.OP_CONNECT);
    if (tls != null) {
      tls.begin();
    }
    progressed();
  }

  private void read(long now) throws IOException {
    boolean more = true;
    for (int i = 0; more && i < MAX_READS; i++) {
      long wait = Math.min(handler.waitNanos(now), SILENCE_NANOS);
      lastReceivedAt = now + wait;
      if (wait > 0) {
        interest(0, SelectionKey.OP_READ);
        loop.schedule(wait, () -> interest(SelectionKey.OP_READ, 0));
        break;
      }
      if (handler instanceof Unframed unframed) {
        unframed.received(inbox.readBytes(tls == null ? UNFRAMED_BYTES : FrameReader.BUFFER_BYTES));
        more = false;
      } else {
        more = inbox.read(this::receive);
      }
      progressed();
    }
    if (servingLoop != null && servingLoop != loop) {
      moveTo(servingLoop);
    }
  }

  private void progressed() {
    if (tls != null && tls.hasOutput()) {
      send(new Frame(FrameFormat.NOTHING, FrameFormat.NOTHING));
    }
    handler.progressed();
  }

  private void receive(ByteBuffer frame) {
    byte kind = frame.get();
    boolean isPing = kind == FrameFormat.PING && servingLoop != null && !frame.hasRemaining();
    if (!isPing && !closed.isDone()) {
      handler.received(kind, frame);
    }
  }

  @Override
  public void tick(long now) {
    if (tls != null && tls.hasEnded()) {
      close("the other side ended TLS");
    }
    if (servingLoop == null || handler instanceof Unframed) {
      return;
    }
    if (now - lastReceivedAt > SILENCE_NANOS) {
      close("no data received for " + SILENCE_NANOS / 1_000_000_000 + " s");
    } else {
      send(FrameFormat.ping());
      handler.tick(now);
    }
  }

  private void failed(Exception e) {
    refused |= e instanceof ConnectException;
    boolean isLoss =
        e instanceof CancelledKeyException
            || e instanceof IOException
                && !(e instanceof SSLException || e instanceof FileSystemException);
    if (isLoss) {
      close(e.toString());
    } else {
      fail(e.getClass() == IllegalArgumentException.class ? e.getMessage() : e.toString());
    }
  }

  /** Closes it because of a fault of the other side. */
  public void fail(String reason) {
    if (!closed.isDone()) {
      faults.accept("closed: " + reason);
    }
    close(reason);
  }

  @Override
  public void close(String reason) {
    outbox.discard();
    SelectorLoop.closeQuietly(socket);
    if (closed.complete(reason) && loop != null) {
      loop.wakeUp();
    }
  }

  /** Completes with the reason, on the thread that closes it. */
  public CompletionStage<String> closed() {
    return closed;
  }

  /** Returns whether the called machine accepted the socket, whatever became of the greeting. */
  public boolean wasConnected() {
    return connected;
  }

  /** Returns whether the called machine answered that no process listens on the port. */
  public boolean wasRefused() {
    return refused;
  }

  /** The memory of incomplete and unsent frames. */
  public long bufferedBytes() {
    return closed.isDone() ? 0 : inbox.bufferedBytes() + outbox.bufferedBytes();
  }

  /** Notes who the other side is. Closes the connection, and returns false, if it is rejected. */
  public boolean admit(NodeIdentity presented, IdentityCheck own) {
    peer = presented;
    var rejection = own.check(presented == null ? NodeIdentity.UNKNOWN : presented).orElse(null);
    if (rejection == null) {
      return true;
    }
    rejected = true;
    if (rejection.lasts()) {
      fail(rejection.reason());
    } else {
      close(rejection.reason());
    }
    return false;
  }

  public void presented(NodeIdentity identity) {
    peer = identity;
  }

  public NodeIdentity peer() {
    return peer;
  }

  /** Whether this side has closed it because of the other side's identity. */
  public boolean wasRejected() {
    return rejected;
  }

  public void speaks(int agreed) {
    version = agreed;
  }

  /** The version of the protocol that the greeting has agreed on. */
  public int version() {
    return version;
  }

  public String host() {
    return socket.socket().getInetAddress().getHostAddress();
  }

  public TlsSession tls() {
    return tls;
  }
}
