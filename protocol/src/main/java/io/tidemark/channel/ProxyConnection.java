package io.tidemark.channel;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * Joins a caller with a server of this process, once the caller has finished its greeting.
 *
 * <p>Invariant: a side is read only when the other has taken all earlier bytes. This bounds the
 * memory, and nothing is left unsent when a side closes.
 */
final class ProxyConnection implements Connection.Unframed {
  private static final long MIN_WAIT_NANOS = 1_000_000;
  private static final long MAX_WAIT_NANOS = 50_000_000;
  private static final long MAX_BLOCKED_NANOS = 20_000_000_000L;

  /**
   * @param tls returns null for none
   */
  record Server(InetSocketAddress address, Supplier<TlsSession> tls, ChannelLoop loop) {}

  private final Connection caller;
  private final Server server;
  private final Predicate<ByteBuffer> greeting;
  private final Backoff toServer = new Backoff();
  private final Backoff toCaller = new Backoff();
  private ByteBuffer held = Frames.NOTHING;
  private boolean admitted;
  private volatile Connection open;

  /**
   * @param greeting gets all bytes so far, and says whether the greeting is complete. It throws to
   *     refuse the caller
   */
  ProxyConnection(Connection caller, Server server, Predicate<ByteBuffer> greeting) {
    this.caller = caller;
    this.server = server;
    this.greeting = greeting;
  }

  @Override
  public long waitNanos(long now) {
    return toServer.waitNanos(admitted && (open == null || open.bufferedBytes() > 0));
  }

  @Override
  public void received(ByteBuffer bytes) {
    if (admitted) {
      pass(bytes, open);
      return;
    }
    held = ByteBuffer.allocate(held.remaining() + bytes.remaining()).put(held).put(bytes).flip();
    admitted = greeting.test(held.duplicate());
    if (admitted) {
      caller.open(server.loop(), this, 0);
      server.loop().schedule(0, this::connect);
    }
  }

  private void connect() {
    try {
      Connection called = new Connection(SocketChannel.open(), server.tls().get(), caller::fail);
      called.join(server.loop());
      called.greet(new Answers(called), server.address());
      called.closed().thenAccept(caller::close);
      caller.closed().thenAccept(called::close);
    } catch (IOException e) {
      caller.fail(e.toString());
    }
  }

  private static void pass(ByteBuffer bytes, Connection to) {
    if (bytes.hasRemaining()) {
      to.send(new Frames.Frame(Frames.copy(bytes), Frames.NOTHING));
    }
  }

  private static final class Backoff {
    private long blockedNanos;

    long waitNanos(boolean isBlocked) {
      long nanos = isBlocked ? Math.min(MIN_WAIT_NANOS + blockedNanos, MAX_WAIT_NANOS) : 0;
      blockedNanos = isBlocked ? blockedNanos + nanos : 0;
      if (blockedNanos > MAX_BLOCKED_NANOS) {
        throw new IllegalArgumentException("one side does not read its data");
      }
      return nanos;
    }
  }

  private final class Answers implements Connection.Unframed {
    private final Connection called;

    Answers(Connection called) {
      this.called = called;
    }

    @Override
    public void progressed() {
      if (open == null && (called.tls() == null || called.tls().isEstablished())) {
        called.open(server.loop(), this, 0);
        pass(held, called);
        held = Frames.NOTHING;
        open = called;
      }
    }

    @Override
    public long waitNanos(long now) {
      return toCaller.waitNanos(caller.bufferedBytes() > 0);
    }

    @Override
    public void received(ByteBuffer bytes) {
      pass(bytes, caller);
    }
  }
}
