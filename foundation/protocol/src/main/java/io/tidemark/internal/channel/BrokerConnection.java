package io.tidemark.internal.channel;

import static java.util.concurrent.TimeUnit.MINUTES;
import org.jspecify.annotations.Nullable;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.channel.handshake.ConnectionTarget;
import io.tidemark.internal.channel.handshake.PortKind;
import io.tidemark.internal.channel.socket.FrameFormat;
import io.tidemark.internal.channel.socket.FramedConnection;
import io.tidemark.internal.channel.socket.ProtocolVersions;
import io.tidemark.internal.channel.socket.SelectorLoop;
import io.tidemark.internal.protocol.IdentityCheck;
import io.tidemark.internal.protocol.NodeIdentity;
import io.tidemark.internal.version.RequiredFeatureLevel;
import io.tidemark.internal.wire.BrokerMessage;
import io.tidemark.internal.wire.ClientMessageCodec;
import io.tidemark.internal.wire.DataMessageCodec;
import io.tidemark.internal.wire.ReplicaMessage;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * A client's TCP connection to one broker's client port, which serves Tidemark's clients outside of
 * the Akka cluster. This class is thread-safe.
 *
 * <p>Requests are queued in order until Tidemark's handshake, which negotiates the protocol version
 * and any authentication, has finished. Each request carries a correlation ID, so that the broker
 * may respond in any order. When the connection closes, all pending requests fail, and the owner
 * must create a new instance to reconnect.
 */
public final class BrokerConnection {
  /** The time after which a request without a response fails. A broker responds sooner than this to every request. */
  private static final long RESPONSE_TIMEOUT_NANOS = MINUTES.toNanos(1);

  private static final int MAX_FRAME_BYTES = 1 << 30;

  /** A request that is waiting for its response. */
  private record PendingRequest(Class<?> type, long sentAt, CompletableFuture<Object> answer) {}

  private record Outgoing(int number, Object request, FrameFormat.Frame frame) {}

  private final Map<Integer, PendingRequest> pendingRequests = new ConcurrentHashMap<>();
  private final AtomicInteger correlationIds = new AtomicInteger();

  /** Requests that wait for the DNS lookup and the handshake to finish. */
  private final List<Outgoing> waiting = new ArrayList<>();

  private final CompletableFuture<String> closeRequested = new CompletableFuture<>();
  /** The underlying connection, or null until its handshake has succeeded. */
  private volatile @Nullable FramedConnection open;
  /** Why the connection has closed or could not be opened, or null if neither has happened. */
  private volatile @Nullable IOException failure;
  private volatile long failedAt;

  /**
   * Starts to connect to the broker, and blocks while its host name is resolved. If connecting fails, the pending requests fail.
   *
   * @param cluster checks that the broker belongs to the client's cluster
   */
  public void connect(
      ConnectionsExtension connections, String host, int port, IdentityCheck cluster) {
    try {
      ConnectionTarget target =
          new ConnectionTarget(PortKind.CLIENT, new InetSocketAddress(host, port), "");
      FramedConnection connection =
          connections.connect(target, cluster, it -> opened(it, connections.dataLoop(), cluster));
      connection
          .closed()
          .thenAccept(
              reason ->
                  failed(describeClose(connection, reason)));
      closeRequested.thenAccept(connection::close);
    } catch (IOException | RuntimeException e) {
      failed(e.toString());
    }
  }

/** Returns the reason why the connection has closed, with advice if the handshake failed. */
private String describeClose(FramedConnection connection, String reason) {
boolean hasHandshakeFailed = open == null && connection.wasConnected() && !connection.wasRejected();
if (hasHandshakeFailed) {
return "the greeting failed (%s); check that this is a client port, and this client's certificate or tidemark.security.login".formatted(reason);
}
return reason;
}

  /** Closes the connection, even if it is still being opened, and so fails its pending requests. */
  public void close() {
    closeRequested.complete("the client was stopped");
  }

  /** Starts to receive responses, and sends the requests that were queued during the handshake. */
  private synchronized void opened(
      FramedConnection connection, SelectorLoop loop, IdentityCheck cluster) {
    connection.open(loop, new ResponseHandler(connection, cluster), MAX_FRAME_BYTES);
    waiting.forEach(it -> transmit(connection, it));
    waiting.clear();
    open = connection;
  }

  private void failed(String reason) {
    failedAt = System.nanoTime();
    IOException cause = new IOException(reason);
failure = cause;
pendingRequests.keySet().forEach(number -> fail(number, cause));
  }

  private void fail(int number, IOException reason) {
    PendingRequest call = pendingRequests.remove(number);
    if (call != null) {
      call.answer().completeExceptionally(reason);
    }
  }

  /**
   * Returns the {@link System#nanoTime} at which the connection failed. The value is meaningless
   * before a failure.
   */
  public long failedAt() {
    return failedAt;
  }

  public boolean isOpen() {
    return open != null && failure == null;
  }

  /**
   * Returns whether the connection failed at least this long ago. A failed connection never
   * reopens.
   */
  public boolean hasFailedFor(long nanos) {
    return failure != null && System.nanoTime() - failedAt >= nanos;
  }

  /** Sends a request to one of the broker's replicas. The future completes with a {@link ReplicaMessage.Reply}, or fails with an {@link IOException}. */
  public CompletableFuture<Object> ask(ReplicaMessage.Ask ask) {
    int number = correlationIds.incrementAndGet();
    return send(
        ReplicaMessage.Reply.class, new Outgoing(number, ask, FrameFormat.call(number, ask)));
  }

  /** Sends a request to the broker itself, for example for a topic's metadata. The future completes with the response, or fails with an {@link IOException}. */
  public CompletableFuture<Object> ask(BrokerMessage request) {
    int number = correlationIds.incrementAndGet();
    ClientMessageCodec.Kind<?, ?> kind = ClientMessageCodec.kindOf(request);
    return send(
        kind.answer(), new Outgoing(number, request, FrameFormat.call(number, kind, request)));
  }

  private CompletableFuture<Object> send(Class<?> type, Outgoing outgoing) {
    int number = outgoing.number();
    PendingRequest call = new PendingRequest(type, System.nanoTime(), new CompletableFuture<>());
    pendingRequests.put(number, call);
    // Check only after registering the request, so that a concurrent failure cannot miss it.
if (failure != null) {
fail(number, failure);
return call.answer();
}
FramedConnection connection = open;
if (connection == null) { connection = queueUntilOpen(outgoing); }
if (connection != null) { transmit(connection, outgoing); }
return call.answer();
  }

  /** Queues the request and returns null if the handshake is still running. If the connection has opened in the meantime, returns that connection instead. */
private synchronized @Nullable FramedConnection queueUntilOpen(Outgoing outgoing) {
if (open == null) { waiting.add(outgoing); }
return open;
  }

  /**
   * Sends the request, or fails it locally if the broker's release is too old to know it. That
   * broker would close the connection, which would also fail all other requests.
   */
  private void transmit(FramedConnection connection, Outgoing outgoing) {
    int version = connection.version();
    int needed =
        version == ProtocolVersions.CURRENT.highest()
            ? version
            : RequiredFeatureLevel.of(outgoing.request());
    if (needed <= version) {
      connection.send(outgoing.frame());
      return;
    }
    PendingRequest call = pendingRequests.remove(outgoing.number());
    if (call != null) {
      String reason =
          "this request needs feature level %s, but the broker runs an older version that ends at level %s; upgrade all nodes, and then run 'tidemark raise-feature-level'"
              .formatted(needed, version);
      ClientMessageCodec.refusalOf(outgoing.request(), ErrorCode.UNSUPPORTED_VERSION, reason)
          .ifPresentOrElse(
              call.answer()::complete,
              () -> call.answer().completeExceptionally(new IOException(reason)));
    }
  }

  private final class ResponseHandler implements FramedConnection.Handler {
    private final FramedConnection connection;
    private final IdentityCheck cluster;

    ResponseHandler(FramedConnection connection, IdentityCheck cluster) {
      this.connection = connection;
      this.cluster = cluster;
    }

    @Override
    public void received(byte kind, ByteBuffer body) {
      if (kind == FrameFormat.IDENTITY) {
        connection.admit(NodeIdentity.decode(body), cluster);
        return;
      }
      int number = body.getInt();
      PendingRequest call = pendingRequests.get(number);
      if (call != null) {
        Object answer =
            ClientMessageCodec.isData(kind)
                ? DataMessageCodec.read(kind, body, ClientMessageCodec.NO_REFS)
                : ClientMessageCodec.read(call.type(), body);
        call.answer().complete(call.type().cast(answer));
        pendingRequests.remove(number);
      }
    }

    @Override
    public void tick(long now) {
      pendingRequests.forEach(
          (number, call) -> {
            if (now - call.sentAt() > RESPONSE_TIMEOUT_NANOS) {
              fail(number, new IOException("no answer within a minute"));
            }
          });
    }
  }
}
