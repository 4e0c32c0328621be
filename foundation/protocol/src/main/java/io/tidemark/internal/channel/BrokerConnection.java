package io.tidemark.internal.channel;

import static java.util.concurrent.TimeUnit.MINUTES;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.channel.handshake.ConnectionKind;
import io.tidemark.internal.channel.handshake.ConnectionTarget;
import io.tidemark.internal.channel.socket.FrameFormat;
import io.tidemark.internal.channel.socket.FramedConnection;
import io.tidemark.internal.channel.socket.ProtocolVersions;
import io.tidemark.internal.channel.socket.SelectorLoop;
import io.tidemark.internal.channel.socket.SendLimits;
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
import org.jspecify.annotations.Nullable;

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
  /** Fails a request that was not sent, because too many bytes wait for the broker. */
  public static final class NoRoomException extends IOException {
    private static final long serialVersionUID = 1L;

    NoRoomException() {
      super("the broker has not read this client's earlier requests yet");
    }
  }

  /**
   * The time after which a request without a response fails. A broker responds sooner than this to
   * every request.
   */
  private static final long RESPONSE_TIMEOUT_NANOS = MINUTES.toNanos(1);

  private static final int MAX_FRAME_BYTES = 1 << 30;

  /** A request that is waiting for its response. */
  private record PendingRequest(
      Class<?> responseType, long sentAtNanos, CompletableFuture<Object> response) {}

  private record OutgoingRequest(int correlationId, Object request, FrameFormat.Frame frame) {}

  private final Map<Integer, PendingRequest> pendingRequests = new ConcurrentHashMap<>();
  private final AtomicInteger correlationIds = new AtomicInteger();

  /** Requests that wait for the DNS lookup and the handshake to finish. */
  private final List<OutgoingRequest> queuedRequests = new ArrayList<>();

  private final CompletableFuture<String> closeRequested = new CompletableFuture<>();

  /** The underlying connection, or null until its handshake has succeeded. */
  private volatile @Nullable FramedConnection openConnection;

  /** Why the connection has closed or could not be opened, or null if neither has happened. */
  private volatile @Nullable IOException failure;

  private volatile long failedAtNanos;

  /**
   * Starts to connect to the broker, and blocks while its host name is resolved. If connecting
   * fails, the pending requests fail.
   *
   * @param clusterCheck checks that the broker belongs to the client's cluster
   */
  public void connect(
      ConnectionsExtension connections, String host, int port, IdentityCheck clusterCheck) {
    try {
      ConnectionTarget target =
          new ConnectionTarget(
              ConnectionKind.CLIENT,
              new InetSocketAddress(host, port),
              /* node= */ "",
              /* portToken= */ "");
      FramedConnection connection =
          connections.connect(
              target,
              clusterCheck,
              it -> handleHandshakeCompleted(it, connections.dataLoop(), clusterCheck));
      connection.closed().thenAccept(reason -> failAllRequests(describeClose(connection, reason)));
      closeRequested.thenAccept(connection::close);
    } catch (IOException | RuntimeException e) {
      failAllRequests(e.toString());
    }
  }

  /** Returns the reason why the connection has closed, with advice if the handshake failed. */
  private String describeClose(FramedConnection connection, String reason) {
    boolean hasHandshakeFailed =
        openConnection == null && connection.wasConnected() && !connection.wasRejected();
    if (hasHandshakeFailed) {
      return "the greeting failed (%s); check that this is a client port, and this client's certificate or tidemark.security.login"
          .formatted(reason);
    }
    if (!connection.wasConnected() && !closeRequested.isDone()) {
      return reason + "; check that the node runs, and that it sets tidemark.ports.client";
    }
    return reason;
  }

  /** Closes the connection, even if it is still being opened, and so fails its pending requests. */
  public void close() {
    closeRequested.complete("the client was stopped");
  }

  /** Starts to receive responses, and sends the requests that were queued during the handshake. */
  private synchronized void handleHandshakeCompleted(
      FramedConnection connection, SelectorLoop loop, IdentityCheck clusterCheck) {
    connection.open(loop, new ResponseHandler(connection, clusterCheck), MAX_FRAME_BYTES);
    queuedRequests.forEach(it -> transmit(connection, it));
    queuedRequests.clear();
    openConnection = connection;
  }

  private void failAllRequests(String reason) {
    failedAtNanos = System.nanoTime();
    IOException cause = new IOException(reason);
    failure = cause;
    pendingRequests.keySet().forEach(correlationId -> failRequest(correlationId, cause));
  }

  private void failRequest(int correlationId, IOException reason) {
    PendingRequest pending = pendingRequests.remove(correlationId);
    if (pending != null) {
      pending.response().completeExceptionally(reason);
    }
  }

  /**
   * Returns the {@link System#nanoTime} at which the connection failed. The value is meaningless
   * before a failure.
   */
  public long failedAtNanos() {
    return failedAtNanos;
  }

  public boolean isOpen() {
    return openConnection != null && failure == null;
  }

  /**
   * Returns whether the connection failed at least this long ago. A failed connection never
   * reopens.
   */
  public boolean hasFailedFor(long nanos) {
    return failure != null && System.nanoTime() - failedAtNanos >= nanos;
  }

  /**
   * Sends a request to one of the broker's replicas. The future completes with a {@link
   * ReplicaMessage.Reply}, or fails with an {@link IOException}.
   */
  public CompletableFuture<Object> sendRequest(ReplicaMessage.Ask request) {
    int correlationId = correlationIds.incrementAndGet();
    return trackAndSend(
        ReplicaMessage.Reply.class,
        new OutgoingRequest(
            correlationId, request, FrameFormat.encodeForClientPort(correlationId, request)));
  }

  /**
   * Sends a request to the broker itself, for example for a topic's metadata. The future completes
   * with the response, or fails with an {@link IOException}.
   */
  public CompletableFuture<Object> sendRequest(BrokerMessage request) {
    int correlationId = correlationIds.incrementAndGet();
    ClientMessageCodec.Kind<?, ?> kind = ClientMessageCodec.kindOf(request);
    return trackAndSend(
        kind.responseClass(),
        new OutgoingRequest(
            correlationId, request, FrameFormat.encodeForClientPort(correlationId, kind, request)));
  }

  private CompletableFuture<Object> trackAndSend(Class<?> responseType, OutgoingRequest outgoing) {
    int correlationId = outgoing.correlationId();
    PendingRequest pending =
        new PendingRequest(responseType, System.nanoTime(), new CompletableFuture<>());
    pendingRequests.put(correlationId, pending);
    // Check only after registering the request, so that a concurrent failure cannot miss it.
    if (failure != null) {
      failRequest(correlationId, failure);
      return pending.response();
    }
    FramedConnection connection = openConnection;
    if (connection == null) {
      connection = queueUnlessOpen(outgoing);
    }
    if (connection != null) {
      transmit(connection, outgoing);
    }
    return pending.response();
  }

  /**
   * Queues the request and returns null if the handshake is still running. If the connection has
   * opened in the meantime, returns that connection instead.
   */
  private synchronized @Nullable FramedConnection queueUnlessOpen(OutgoingRequest outgoing) {
    if (openConnection == null) {
      queuedRequests.add(outgoing);
    }
    return openConnection;
  }

  /**
   * Sends the request, or fails it locally if the write queue has no room for it, or the broker's
   * release is too old to know it. Either would close the connection, which would also fail all
   * other requests.
   */
  private void transmit(FramedConnection connection, OutgoingRequest outgoing) {
    if (!SendLimits.hasRoomFor(outgoing.frame().sizeInBytes(), connection.unsentBytes())) {
      failRequest(outgoing.correlationId(), new NoRoomException());
      return;
    }
    int version = connection.protocolVersion();
    int requiredLevel =
        version == ProtocolVersions.CURRENT.highest()
            ? version
            : RequiredFeatureLevel.of(outgoing.request());
    if (requiredLevel <= version) {
      connection.send(outgoing.frame());
      return;
    }
    PendingRequest pending = pendingRequests.remove(outgoing.correlationId());
    if (pending != null) {
      String reason =
          "this request needs feature level %s, but the broker runs an older version that ends at level %s; upgrade all nodes, and then run 'tidemark raise-feature-level'"
              .formatted(requiredLevel, version);
      ClientMessageCodec.errorResponseFor(outgoing.request(), ErrorCode.UNSUPPORTED_VERSION, reason)
          .ifPresentOrElse(
              pending.response()::complete,
              () -> pending.response().completeExceptionally(new IOException(reason)));
    }
  }

  private final class ResponseHandler implements FramedConnection.Handler {
    private final FramedConnection connection;
    private final IdentityCheck clusterCheck;

    ResponseHandler(FramedConnection connection, IdentityCheck clusterCheck) {
      this.connection = connection;
      this.clusterCheck = clusterCheck;
    }

    @Override
    public void handleFrame(byte kind, ByteBuffer body) {
      if (kind == FrameFormat.IDENTITY) {
        connection.admitPeer(NodeIdentity.decode(body), clusterCheck);
        return;
      }
      int correlationId = body.getInt();
      PendingRequest pending = pendingRequests.get(correlationId);
      if (pending != null) {
        Object response =
            ClientMessageCodec.isReplicaMessage(kind)
                ? DataMessageCodec.read(kind, body, ClientMessageCodec.NO_REFS)
                : ClientMessageCodec.read(pending.responseType(), body);
        pending.response().complete(pending.responseType().cast(response));
        pendingRequests.remove(correlationId);
      }
    }

    @Override
    public void tick(long now) {
      pendingRequests.forEach(
          (correlationId, pending) -> {
            if (now - pending.sentAtNanos() > RESPONSE_TIMEOUT_NANOS) {
              failRequest(correlationId, new IOException("no answer within a minute"));
            }
          });
    }
  }
}
