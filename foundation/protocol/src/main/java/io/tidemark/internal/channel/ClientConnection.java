package io.tidemark.internal.channel;

import static java.util.concurrent.TimeUnit.MILLISECONDS;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.channel.socket.FrameFormat;
import io.tidemark.internal.channel.socket.FramedConnection;
import io.tidemark.internal.channel.socket.SendLimits;
import io.tidemark.internal.protocol.IdentityCheck;
import io.tidemark.internal.protocol.replica.ReplicaRequest;
import io.tidemark.internal.protocol.replica.ReplicaResponse;
import io.tidemark.internal.security.Caller;
import io.tidemark.internal.security.ClientMemoryLimiter;
import io.tidemark.internal.security.PrincipalQuota;
import io.tidemark.internal.wire.ClientMessageCodec;
import io.tidemark.internal.wire.DataMessageCodec;
import io.tidemark.internal.wire.ReplicaMessage;
import java.nio.ByteBuffer;

/**
 * The broker's end of a TCP connection from a Tidemark client. It decodes requests, passes them to
 * a {@link ClientRequestHandler} on behalf of the principal that authenticated in the handshake,
 * and sends the responses back.
 *
 * <p>To apply backpressure, it stops reading from the socket while that principal exceeds its
 * request rate or its share of the memory for requests. {@link ReplicaRequestThrottle} applies the
 * byte rates.
 */
final class ClientConnection implements FramedConnection.Handler, ClientMemoryLimiter.Connection {
  /** The memory that is charged for each unanswered request in addition to its bytes. */
  private static final int REQUEST_OVERHEAD_BYTES = 1 << 10;

  /** How long reading pauses when the principal's requests use too much memory. */
  private static final long MEMORY_WAIT_NANOS = MILLISECONDS.toNanos(1);

  private final FramedConnection connection;
  private final Caller caller;
  private final ClientRequestHandler requestHandler;
  private final ClientMemoryLimiter memory;
  private final PrincipalQuota quota;
  private final ReplicaRequestThrottle throttle;
  private final IdentityCheck nodeIdentity;

  /**
   * Whether the client knew no cluster ID when it connected. It is sent this node's identity once
   * the node has a cluster ID, so that it can reject nodes of other clusters from then on.
   */
  private boolean mustSendIdentity;

  ClientConnection(
      FramedConnection connection,
      String principal,
      ClientRequestHandler requestHandler,
      ClientMemoryLimiter memory,
      IdentityCheck nodeIdentity,
      QuotaQueue.Loop loop) {
    this.nodeIdentity = nodeIdentity;
    this.mustSendIdentity =
        connection.peerIdentity() != null && connection.peerIdentity().cluster() == null;
    this.connection = connection;
    this.caller = new Caller(Caller.Kind.CLIENT, principal, connection.peerHost());
    this.requestHandler = requestHandler;
    this.memory = memory;
    this.quota = requestHandler.quotaOf(caller);
    this.throttle =
        new ReplicaRequestThrottle(
            quota,
            loop,
            () -> !connection.closed().toCompletableFuture().isDone(),
            (request, respond) -> requestHandler.handleRequest(caller, request, respond));
  }

  @Override
  public long readDelayNanos(long now) {
    return Math.max(
        quota.requestDelayNanos(now), memory.acceptsRequests(principal()) ? 0 : MEMORY_WAIT_NANOS);
  }

  @Override
  public void handleFrame(byte code, ByteBuffer body) {
    if (mustSendIdentity && nodeIdentity.self().cluster() != null) {
      mustSendIdentity = false;
      connection.send(
          FrameFormat.of(FrameFormat.IDENTITY, nodeIdentity.self().forClient().encode()));
    }
    int requestBytes = body.limit();
    int correlationId = body.getInt();
    quota.recordRequest(System.nanoTime());
    if (!ClientMessageCodec.isReplicaMessage(code)) {
      ClientMessageCodec.Kind<?, ?> kind = ClientMessageCodec.kindOf(code);
      requestHandler.handleRequest(
          caller,
          ClientMessageCodec.read(kind.requestClass(), body),
          requestBytes,
          response ->
              sendResponse(
                  requestBytes, FrameFormat.encodeForClientPort(correlationId, kind, response)));
    } else {
      DataMessageCodec.Envelope envelope = DataMessageCodec.readWithoutReplyTo(code, body);
      if (!(envelope.body() instanceof ReplicaRequest<?> request)) {
        throw new IllegalArgumentException("a client sent a reply, but was not asked");
      }
      long requestId = envelope.requestId();
      throttle.handle(
          request,
          requestBytes,
          response ->
              sendResponse(
                  requestBytes, encodeIfRoom(correlationId, requestId, request, response)));
    }
    // Count the memory only after decoding, because an invalid request gets no response that would
    // release it.
    memory.addRequestBytes(principal(), requestBytes + REQUEST_OVERHEAD_BYTES);
  }

  /**
   * Encodes a replica's response, or a retriable error if too many responses wait for the client to
   * read them. A consumer of many partitions can ask for more than fits, and closing its connection
   * would make it start all of its fetches again.
   */
  private FrameFormat.Frame encodeIfRoom(
      int correlationId, long requestId, ReplicaRequest<?> request, ReplicaResponse response) {
    FrameFormat.Frame frame =
        FrameFormat.encodeForClientPort(
            correlationId, new ReplicaMessage.Reply(requestId, response));
    int bytes = frame.sizeInBytes();
    if (SendLimits.isSmall(bytes)
        || (SendLimits.hasRoomFor(bytes, connection.unsentBytes())
            && memory.hasRoomForResponse(bytes, connection.unsentBytes()))) {
      return frame;
    }
    ReplicaResponse rejection =
        request.errorResponse(
            ErrorCode.REQUEST_TIMED_OUT, "the client has not read its earlier responses yet");
    return FrameFormat.encodeForClientPort(
        correlationId, new ReplicaMessage.Reply(requestId, rejection));
  }

  /** Sends a response, and releases the memory of its request. */
  private void sendResponse(int requestBytes, FrameFormat.Frame frame) {
    memory.addRequestBytes(principal(), -requestBytes - REQUEST_OVERHEAD_BYTES);

    connection.send(frame);
    handleProgress();
  }

  @Override
  public void handleProgress() {
    memory.handleBuffersChanged(this);
  }

  @Override
  public String principal() {
    return caller.principal();
  }

  @Override
  public long bufferedBytes() {
    return connection.bufferedBytes();
  }

  @Override
  public void evict() {
    connection.fail(
        "the memory for clients is full, and '%s' holds most of it in incomplete requests and unread answers"
            .formatted(principal()));
  }
}
