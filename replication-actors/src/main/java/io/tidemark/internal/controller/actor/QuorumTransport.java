package io.tidemark.internal.controller.actor;

import akka.actor.typed.ActorRef;
import akka.actor.typed.javadsl.ActorContext;
import io.tidemark.internal.channel.PeerConnections;
import io.tidemark.internal.controller.decision.ControllerEffect;
import io.tidemark.internal.controller.member.ControllerPort;
import io.tidemark.internal.protocol.NodeIdentity;
import io.tidemark.internal.protocol.controller.ControllerResponse;
import io.tidemark.internal.protocol.controller.QuorumMessage;
import io.tidemark.internal.replication.ReplicaEffect;
import io.tidemark.internal.wire.BrokerMessage;
import io.tidemark.internal.wire.ReplicaMessage;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * Sends the messages of the controller quorum and the controller to other nodes. They take the
 * control connection, so that records cannot delay them and cause needless failovers.
 *
 * <p>It drops the first pre-vote requests of a node that its peers cannot reach yet ({@link
 * CandidacyDelay}), which Raft tolerates like any loss.
 */
final class QuorumTransport implements ControllerPort.Network {
  private final ActorContext<ReplicaMessage> context;
  private final Supplier<NodeIdentity> self;
  private final BooleanSupplier isUnreachableForPeers;
  private final CandidacyDelay candidacyDelay = new CandidacyDelay();
  private final PeerConnections peers;

  QuorumTransport(
      ActorContext<ReplicaMessage> context,
      Supplier<NodeIdentity> self,
      BooleanSupplier isUnreachableForPeers) {
    this.isUnreachableForPeers = isUnreachableForPeers;
    this.self = self;
    this.peers = PeerConnections.get(context.getSystem());
    this.context = context;
  }

  @Override
  public void sendReplicaRequest(String address, ReplicaEffect.Send send) {
    var ask = new ReplicaMessage.Ask(send.requestId(), send.request(), context.getSelf().narrow());
    peers.tell(address, new ReplicaMessage.QuorumAsk(self.get(), ask));
  }

  @Override
  public void sendVoteRequest(
      String address, QuorumMessage.VoteRequest request, QuorumMessage.Expectation expected) {
    if (request.preVote()
        && isUnreachableForPeers.getAsBoolean()
        && !candidacyDelay.allowsPreVote(request.epoch(), System.nanoTime())) {
      return;
    }
    peers.tell(
        address,
        new ReplicaMessage.Vote(self.get(), request, expected, context.getSelf().narrow()));
  }

  @Override
  public void sendHello(String address, QuorumMessage.HelloRequest hello) {
    peers.tell(address, new ReplicaMessage.Hello(self.get(), hello, context.getSelf().narrow()));
  }

  @Override
  public void sendBeginQuorumEpoch(String address, QuorumMessage.BeginQuorumEpoch message) {
    peers.tell(address, new ReplicaMessage.Begin(self.get(), message));
  }

  @Override
  public void sendEndQuorumEpoch(String address, QuorumMessage.EndQuorumEpoch message) {
    peers.tell(address, new ReplicaMessage.End(self.get(), message));
  }

  @Override
  public void requestLogEnd(ControllerEffect.RequestLogEnd request) {
    peers.tell(
        request.broker().address(),
        new BrokerMessage.DescribeLogEnd(request.partition(), context.getSelf().narrow()));
  }

  /**
   * Returns a function that sends requests to the controller at this address. Any thread may call
   * that function.
   */
  Consumer<ReplicaMessage.ControllerAsk> senderTo(String address) {
    return ask -> peers.tell(address, ask);
  }

  void reply(
      ActorRef<ReplicaMessage.FromQuorumMember> member, ReplicaMessage.FromQuorumMember reply) {
    peers.reply(member, reply);
  }

  void sendControllerResponse(
      ReplicaMessage.ControllerAsk ask, ControllerResponse response, long metadataOffset) {
    var envelope = new ReplicaMessage.ControllerAnswered(ask.requestId(), response, metadataOffset);
    peers.reply(ask.replyTo(), envelope);
  }
}
