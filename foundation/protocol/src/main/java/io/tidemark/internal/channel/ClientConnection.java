package io.tidemark.internal.channel;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import io.tidemark.internal.protocol.replica.ReplicaRequest;
import io.tidemark.internal.channel.socket.FrameFormat;
import io.tidemark.internal.channel.socket.FramedConnection;
import io.tidemark.internal.protocol.IdentityCheck;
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
 * <p>To apply backpressure, it stops reading from the socket while that principal exceeds its quota
 * or its share of the memory for requests.
 */
final class ClientConnection implements FramedConnection.Handler, ClientMemoryLimiter.Holder {
  /** The memory that is charged for each unanswered request in addition to its bytes. */
  private static final int REQUEST_BYTES = 1 << 10;

  /** How long reading pauses when the principal's requests use too much memory. */
  private static final long MEMORY_WAIT_NANOS = MILLISECONDS.toNanos(1);

  private final FramedConnection connection;
  private final Caller caller;
  private final ClientRequestHandler service;
  private final ClientMemoryLimiter memory;
  private final PrincipalQuota quota;
  private final IdentityCheck node;

  /**
   * Whether the client knew no cluster ID when it connected. It is sent this node's identity once
   * the node has a cluster ID, so that it can reject nodes of other clusters from then on.
   */
  private boolean owesIdentity;

  ClientConnection(
      FramedConnection connection,
      String principal,
      ClientRequestHandler service,
      ClientMemoryLimiter memory,
      IdentityCheck node) {
    this.node = node;
    this.owesIdentity = connection.peer() != null && connection.peer().cluster() == null;
    this.connection = connection;
    this.caller = new Caller(Caller.Kind.CLIENT, principal, connection.host());
    this.service = service;
    this.memory = memory;
    this.quota = service.quotaOf(caller);
  }

  @Override
  public long waitNanos(long now) {
    return Math.max(
        quota.waitNanos(now), memory.acceptsRequests(principal()) ? 0 : MEMORY_WAIT_NANOS);
  }

  @Override
  public void received(byte code, ByteBuffer body) {
    if (owesIdentity && node.self().cluster() != null) {
      owesIdentity = false;
      connection.send(FrameFormat.of(FrameFormat.IDENTITY, node.self().forClient().encode()));
    }
    int bytes = body.limit();
    int number = body.getInt();
    quota.received(bytes, System.nanoTime());
    if (!ClientMessageCodec.isData(code)) {
      ClientMessageCodec.Kind<?, ?> kind = ClientMessageCodec.kindOf(code);
      service.ask(
          caller,
          ClientMessageCodec.read(kind.request(), body),
          bytes,
          answer -> answer(bytes, FrameFormat.call(number, kind, answer)));
    } else {
DataMessageCodec.Envelope envelope = DataMessageCodec.readWithoutReplyTo(code, body);
if (!(envelope.body() instanceof ReplicaRequest<?> request)) {
throw new IllegalArgumentException("a client sent a reply, but was not asked");
}
long requestId = envelope.requestId();
service.ask(caller, request, response -> answer(bytes, FrameFormat.call(number, new ReplicaMessage.Reply(requestId, response))));
}
    // Count the memory only after decoding, because an invalid request gets no response that would
    // release it.
    memory.addRequests(principal(), bytes + REQUEST_BYTES);
  }

  /** Sends a response, counts it against the quota, and releases the memory of its request. */
  private void answer(int requestBytes, FrameFormat.Frame frame) {
    memory.addRequests(principal(), -requestBytes - REQUEST_BYTES);
    quota.sent(frame.bytes(), System.nanoTime());
    connection.send(frame);
    progressed();
  }

  @Override
  public void progressed() {
    memory.buffersChanged(this);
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
