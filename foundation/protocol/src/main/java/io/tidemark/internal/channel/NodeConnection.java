package io.tidemark.internal.channel;

import akka.actor.Address;
import akka.actor.typed.ActorRefResolver;
import io.tidemark.internal.channel.artery.ArteryBlackholes;
import io.tidemark.internal.channel.handshake.ConnectionKind;
import io.tidemark.internal.channel.socket.ActorRefTable;
import io.tidemark.internal.channel.socket.FrameFormat;
import io.tidemark.internal.channel.socket.FramedConnection;
import io.tidemark.internal.protocol.NodeIdentity;
import io.tidemark.internal.wire.ActorSystemIdentity;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Objects;

/**
 * An established TCP connection between two nodes. Both nodes send requests and replies over it,
 * whichever has opened it. In Artery's test mode, it drops the messages that a test has blocked
 * ({@link ArteryBlackholes}).
 */
final class NodeConnection implements FramedConnection.Handler, PeerOutbox.Connection {
  private final FramedConnection connection;
  private final ConnectionKind kind;
  private final Address peer;
  private final PeerResources shared;
  private final ActorRefTable refs;
  private final PeerOutbox outbox;

  /** Creates the handler for a connection whose handshake has succeeded. */
  NodeConnection(
      FramedConnection connection,
      ConnectionKind kind,
      Address peer,
      PeerResources shared,
      PeerOutbox outbox) {
    this.connection = connection;
    this.kind = kind;
    this.peer = peer;
    this.shared = shared;
    this.outbox = outbox;
    this.refs =
        new ActorRefTable(
            ActorRefResolver.get(shared.system()),
            List.of(shared.system().address(), peer),
            connection::sendWithNext);
  }

  @Override
  public void send(PeerOutbox.Message message) {
    ArteryBlackholes blackholes = shared.blackholes();
    if (blackholes != null && blackholes.dropsMessagesTo(peer)) {
      outbox.recordMessageLoss();
      return;
    }
    connection.send(message.encoder().apply(refs));
    if (refs.isFull()) {
      connection.close("it has used " + ActorRefTable.MAX_REFS + " actor refs and is replaced");
    }
  }

  @Override
  public long unsentBytes() {
    return connection.unsentBytes();
  }

  @Override
  public void fail(String reason) {
    connection.fail(reason);
  }

  @Override
  public void handleFrame(byte frameKind, ByteBuffer body) {
    ArteryBlackholes blackholes = shared.blackholes();
    if (frameKind == FrameFormat.REF) {
      // A blackhole must not drop this frame, because the peer announces each actor ref only once.
      refs.handleAnnouncement(body);
    } else if (kind == ConnectionKind.CONTROL && frameKind != FrameFormat.CONTROL) {
      // Only the handshake of a connection for records keeps other clusters away from the replicas.
      throw new IllegalArgumentException("a control connection carries only control messages");
    } else if (blackholes == null || !blackholes.dropsMessagesFrom(peer)) {
      shared.codec().decode(frameKind, body, refs, peer, shared.inbox());
    } else {
      outbox.recordMessageLoss();
    }
  }

  /**
   * Checks the peer's identity again, because a starting node may have accepted the connection
   * before it knew which cluster it belongs to.
   */
  @Override
  public void tick(long now) {
    if (kind == ConnectionKind.RECORDS) {
      ActorSystemIdentity.get(shared.system())
          .check(Objects.requireNonNullElse(connection.peerIdentity(), NodeIdentity.UNKNOWN))
          .ifPresent(it -> connection.close(it.reason()));
    }
  }
}
