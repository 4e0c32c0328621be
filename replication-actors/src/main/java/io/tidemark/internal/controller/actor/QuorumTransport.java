package io.tidemark.internal.controller.actor;

import static java.util.concurrent.TimeUnit.MILLISECONDS;

import akka.actor.ActorSelection;
import akka.actor.Address;
import akka.actor.typed.ActorRef;
import akka.actor.typed.javadsl.ActorContext;
import akka.actor.typed.javadsl.Adapter;
import io.tidemark.internal.channel.artery.RemovedPeers;
import io.tidemark.internal.controller.decision.ControllerEffect;
import io.tidemark.internal.controller.member.ControllerPort;
import io.tidemark.internal.protocol.NodeIdentity;
import io.tidemark.internal.protocol.controller.ControllerRequest;
import io.tidemark.internal.protocol.controller.ControllerResponse;
import io.tidemark.internal.protocol.controller.QuorumMessage;
import io.tidemark.internal.replication.ReplicaEffect;
import io.tidemark.internal.wire.ArteryControlStream;
import io.tidemark.internal.wire.BrokerMessage;
import io.tidemark.internal.wire.ReplicaMessage;
import java.util.HashMap;
import java.util.Map;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * Sends the messages of the controller quorum and the controller to other nodes over Akka remoting.
 * Raft messages and broker heartbeats use Artery's control stream, so that heavy data traffic does
 * not delay them and cause needless failovers.
 *
 * <p>It drops some messages on purpose, which Raft tolerates like any loss: most repetitions to a
 * process that is gone, and the first pre-vote requests of a node that its peers cannot reach yet
 * ({@link CandidacyDelay}).
 */
final class QuorumTransport implements ControllerPort.Network {
  /** The actor path of {@link ControllerReplica} on every node. */
  private static final String PATH = "/system/tidemark/controller";

  /** The minimum time between two repetitions of a message to a node whose process is gone. */
  private static final long REMOVED_PEER_INTERVAL_NANOS = MILLISECONDS.toNanos(2_500);

  private record Repetition(String address, Class<?> type) {}

  private final ActorContext<ReplicaMessage> context;
  private final ActorRef<?> broker;
  private final Supplier<NodeIdentity> self;
  private final BooleanSupplier isUnreachableForPeers;
  private final CandidacyDelay candidacyDelay = new CandidacyDelay();
  private final ArteryControlStream controlStream;
  private final Map<String, ActorSelection> members = new HashMap<>();
  private final Map<Repetition, Long> lastSentToRemovedNanos = new HashMap<>();

  QuorumTransport(
      ActorContext<ReplicaMessage> context,
      ActorRef<?> broker,
      Supplier<NodeIdentity> self,
      BooleanSupplier isUnreachableForPeers) {
    this.isUnreachableForPeers = isUnreachableForPeers;
    this.self = self;
    this.controlStream = new ArteryControlStream(context.getSystem());
    this.context = context;
    this.broker = broker;
  }

  @Override
  public void sendReplicaRequest(String address, ReplicaEffect.Send send) {
    var ask = new ReplicaMessage.Ask(send.requestId(), send.request(), context.getSelf().narrow());
    tell(address, new ReplicaMessage.QuorumAsk(self.get(), ask));
  }

  @Override
  public void sendVoteRequest(
      String address, QuorumMessage.VoteRequest request, QuorumMessage.Expectation expected) {
    if (request.preVote()
        && isUnreachableForPeers.getAsBoolean()
        && !candidacyDelay.allowsPreVote(request.epoch(), System.nanoTime())) {
      return;
    }
    tell(
        address,
        new ReplicaMessage.Vote(self.get(), request, expected, context.getSelf().narrow()));
  }

  @Override
  public void sendHello(String address, QuorumMessage.HelloRequest hello) {
    tellRarelyIfRemoved(
        address, new ReplicaMessage.Hello(self.get(), hello, context.getSelf().narrow()));
  }

  @Override
  public void sendBeginQuorumEpoch(String address, QuorumMessage.BeginQuorumEpoch message) {
    tellRarelyIfRemoved(address, new ReplicaMessage.Begin(self.get(), message));
  }

  @Override
  public void sendEndQuorumEpoch(String address, QuorumMessage.EndQuorumEpoch message) {
    tell(address, new ReplicaMessage.End(self.get(), message));
  }

  /**
   * Sends a message that the quorum repeats several times a second while a voter is silent. If that
   * voter's process is gone, most of the repetitions are dropped. A new process contacts the voters
   * when it starts, and from then on gets all of them. The remaining ones are for a process that
   * does not know this node's address.
   */
  private void tellRarelyIfRemoved(String address, ReplicaMessage.FromQuorumMember message) {
    if (RemovedPeers.contains(context.getSystem(), memberAt(address).anchorPath().address())) {
      Repetition repetition = new Repetition(address, message.getClass());
      long nowNanos = System.nanoTime();
      Long previousNanos = lastSentToRemovedNanos.get(repetition);
      if (previousNanos != null && nowNanos - previousNanos < REMOVED_PEER_INTERVAL_NANOS) {
        return;
      }
      lastSentToRemovedNanos.put(repetition, nowNanos);
    }
    tell(address, message);
  }

  private void tell(String address, ReplicaMessage.FromQuorumMember message) {
    controlStream.tell(memberAt(address), message);
  }

  private ActorSelection memberAt(String address) {
    return members.computeIfAbsent(address, it -> selectActor(it, PATH));
  }

  @Override
  public void requestLogEnd(ControllerEffect.RequestLogEnd request) {
    selectActor(request.broker().address(), broker.path().toStringWithoutAddress())
        .tell(
            new BrokerMessage.DescribeLogEnd(request.partition(), context.getSelf().narrow()),
            akka.actor.ActorRef.noSender());
  }

  /**
   * Returns a function that sends requests to the controller at this address. Any thread may call
   * that function.
   */
  Consumer<ReplicaMessage.ControllerAsk> senderTo(String address) {
    ActorSelection member = selectActor(address, PATH);
    return ask -> {
      if (renewsSession(ask.request())) {
        controlStream.tell(member, ask);
      } else {
        member.tell(ask, akka.actor.ActorRef.noSender());
      }
    };
  }

  void reply(
      ActorRef<ReplicaMessage.FromQuorumMember> member, ReplicaMessage.FromQuorumMember reply) {
    controlStream.tell(member, reply);
  }

  void sendControllerResponse(
      ReplicaMessage.ControllerAsk ask, ControllerResponse response, long metadataOffset) {
    var envelope = new ReplicaMessage.ControllerAnswered(ask.requestId(), response, metadataOffset);
    if (renewsSession(ask.request())) {
      controlStream.tell(ask.replyTo(), envelope);
    } else {
      ask.replyTo().tell(envelope);
    }
  }

  /**
   * Returns whether the request keeps a broker's session alive, and so uses the control stream.
   * Other requests can arrive by the thousand, and would overflow that stream.
   */
  private static boolean renewsSession(ControllerRequest request) {
    return request instanceof ControllerRequest.Heartbeat
        || request instanceof ControllerRequest.ConfirmSession;
  }

  /**
   * Selects an actor by its path, in whichever incarnation its node runs. Messages to a ref could
   * be lost permanently: if the first one arrives before the actor exists, Akka's transport stores
   * the ref as a dead one, and later replaces it by a number.
   */
  ActorSelection selectActor(String address, String path) {
    Address ownAddress = context.getSystem().address();
    String node = ownAddress.protocol() + "://" + ownAddress.system() + "@" + address;
    return Adapter.toClassic(context.getSystem()).actorSelection(node + path);
  }
}
