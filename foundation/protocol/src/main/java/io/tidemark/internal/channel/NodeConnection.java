package io.tidemark.internal.channel;

import akka.actor.Address;
import akka.actor.typed.ActorRef;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.channel.artery.ArteryBlackholes;
import io.tidemark.internal.channel.socket.ActorRefTable;
import io.tidemark.internal.channel.socket.FrameFormat;
import io.tidemark.internal.channel.socket.FramedConnection;
import io.tidemark.internal.channel.socket.SendLimits;
import io.tidemark.internal.protocol.IdentityCheck;
import io.tidemark.internal.protocol.NodeIdentity;
import io.tidemark.internal.protocol.replica.FetchResponse;
import io.tidemark.internal.wire.DataMessageCodec;
import io.tidemark.internal.wire.ReplicaMessage.Ask;
import io.tidemark.internal.wire.ReplicaMessage.Data;
import io.tidemark.internal.wire.ReplicaMessage.Reply;
import java.nio.BufferOverflowException;
import java.nio.ByteBuffer;
import java.util.Objects;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * An established TCP connection that carries requests to replicas, such as produce and fetch, and
 * their replies between two nodes. It encodes outgoing messages as frames, and decodes incoming
 * frames for {@link DataChannels}, which delivers them to the local replica or to the actor that is
 * waiting for the reply.
 */
final class NodeConnection implements FramedConnection.Handler {
  private final FramedConnection connection;
  private final Address peer;
  private final @Nullable ArteryBlackholes blackholes;
  private final IdentityCheck identity;
  private final ActorRefTable refs;
  private final int maxFrameBytes;
  private final Consumer<Ask> requestHandler;
  private final BiConsumer<ActorRef<Object>, Data> replyHandler;

  /**
   * Creates the handler for a connection whose handshake has succeeded.
   *
   * @param blackholes the links that a test has blocked, or null outside Artery's test mode
   * @param replyHandler receives each reply together with the actor to which it is addressed
   */
  NodeConnection(
      FramedConnection connection,
      Address peer,
      @Nullable ArteryBlackholes blackholes,
      IdentityCheck identity,
      ActorRefTable refs,
      int maxFrameBytes,
      Consumer<Ask> requestHandler,
      BiConsumer<ActorRef<Object>, Data> replyHandler) {
    this.connection = connection;
    this.peer = peer;
    this.blackholes = blackholes;
    this.identity = identity;
    this.refs = refs;
    this.maxFrameBytes = maxFrameBytes;
    this.requestHandler = requestHandler;
    this.replyHandler = replyHandler;
  }

  /**
   * Sends a request, which needs no recipient because the peer routes it by partition. Returns
   * false if the request does not fit into a frame.
   */
  boolean sendRequest(Ask request) {
    return send(null, request);
  }

  /**
   * Sends a message. Returns false if it does not fit into a frame, and must be sent another way.
   *
   * @param recipient the recipient of a reply, or null for a request
   */
  boolean send(@Nullable ActorRef<?> recipient, Data message) {
    if (blackholes != null && blackholes.dropsMessagesTo(peer)) {
      return true;
    }
    FrameFormat.Frame frame;
    try {
      frame =
          FrameFormat.of(
              DataMessageCodec.kindOf(message),
              head -> {
                if (recipient != null) {
                  refs.put(head, recipient);
                }
                DataMessageCodec.writeHead(message, head, refs);
              },
              DataMessageCodec.tailOf(message));
    } catch (BufferOverflowException e) {
      return false;
    }
    if (frame.sizeInBytes() - FrameFormat.LENGTH_BYTES > maxFrameBytes) {
      return false;
    }
    if (!SendLimits.hasRoomFor(frame.sizeInBytes(), connection.unsentBytes())) {
      if (message instanceof Ask ask) {
        var rejection =
            ask.request()
                .errorResponse(
                    ErrorCode.REQUEST_TIMED_OUT, "the node has not read earlier requests yet");
        ask.replyTo().tell(new Reply(ask.requestId(), rejection));
        return true;
      }
      if (message instanceof Reply(long requestId, FetchResponse _)) {
        return send(
            recipient,
            new Reply(requestId, FetchResponse.failed(ErrorCode.REQUEST_TIMED_OUT, -1, -1)));
      }
    }
    connection.send(frame);
    if (refs.isFull()) {
      connection.close("it has used " + ActorRefTable.MAX_REFS + " actor refs and is replaced");
    }
    return true;
  }

  @Override
  public void handleFrame(byte kind, ByteBuffer body) {
    if (kind == FrameFormat.REF) {
      // A blackhole must not drop this frame, because the peer announces each actor ref only once.
      refs.handleAnnouncement(body);
      return;
    }
    if (blackholes != null && blackholes.dropsMessagesFrom(peer)) {
      return;
    }
    if (DataMessageCodec.isRequest(kind)) {
      requestHandler.accept((Ask) DataMessageCodec.read(kind, body, refs));
    } else {
      replyHandler.accept(refs.get(body), DataMessageCodec.read(kind, body, refs));
    }
  }

  /**
   * Checks the peer's identity again, because a starting node may have accepted the connection
   * before it knew which cluster it belongs to.
   */
  @Override
  public void tick(long now) {
    identity
        .check(Objects.requireNonNullElse(connection.peerIdentity(), NodeIdentity.UNKNOWN))
        .ifPresent(it -> connection.close(it.reason()));
  }
}
