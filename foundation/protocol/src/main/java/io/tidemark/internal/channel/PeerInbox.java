package io.tidemark.internal.channel;

import akka.actor.ActorSelection;
import akka.actor.Address;
import akka.actor.typed.ActorRef;
import akka.actor.typed.ActorSystem;
import io.tidemark.internal.channel.socket.SelectorLoop;
import io.tidemark.internal.protocol.replica.FetchRequest;
import io.tidemark.internal.wire.BrokerMessage;
import io.tidemark.internal.wire.ReplicaMessage;
import io.tidemark.internal.wire.ReplicaMessage.Ask;
import java.time.Duration;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Delivers the messages that arrive from other nodes. This class is thread-safe.
 *
 * <p>Invariant: a peer cannot use a connection to reach arbitrary actors. A request is delivered
 * only to a replica, the broker or the quorum member, and only if its reply goes back to that peer.
 * A reply is delivered only to an actor that has recently sent a request to that peer.
 */
final class PeerInbox {
  /** Selections, unlike refs, also reach an actor that has been started again. */
  private final ActorSelection broker;

  private final ActorSelection quorumMember;

  /** The local actors that may receive a reply, because they have recently sent a request. */
  private final ReplyFilter recentRequesters = new ReplyFilter(Duration.ofMinutes(1));

  /** The idle followers that may receive a reply, whose fetches wait at the leader for minutes. */
  private final ReplyFilter parkedFollowers =
      new ReplyFilter(Duration.ofMillis(FetchRequest.PARKED_WAIT_MS).plusMinutes(1));

  private volatile Consumer<Ask> replicas = request -> {};

  PeerInbox(ActorSystem<?> system) {
    this.broker = system.classicSystem().actorSelection("/system/tidemark/broker");
    this.quorumMember = system.classicSystem().actorSelection("/system/tidemark/controller");
  }

  void expirePeriodically(SelectorLoop loop) {
    recentRequesters.expirePeriodically(loop);
    parkedFollowers.expirePeriodically(loop);
  }

  void setReplicas(Consumer<Ask> requestHandler) {
    replicas = requestHandler;
  }

  ActorSelection broker() {
    return broker;
  }

  /** Admits the peer's replies to a request that this node is about to send. */
  void expectReply(Address peer, Object request) {
    ActorRef<?> requester = replyToOf(request);
    if (requester != null) {
      boolean isParked = request instanceof Ask(_, FetchRequest fetch, _) && fetch.isParked();
      (isParked ? parkedFollowers : recentRequesters).add(requester, peer);
    }
  }

  /** Forgets a temporary actor, which would otherwise keep its reply in memory for minutes. */
  void forget(Address peer, ActorRef<?> requester) {
    recentRequesters.remove(requester, peer);
  }

  /** Delivers a peer's request, provided that its reply goes back to that peer. */
  void deliverRequest(Address peer, Object request) {
    // Otherwise a peer could make this node send a reply to any of its own actors.
    ActorRef<?> requester = replyToOf(request);
    if (requester == null || requester.path().address().equals(peer)) {
      deliverLocally(request);
    }
  }

  /** Passes a request to the actor that handles its type. Any other message is dropped. */
  void deliverLocally(Object request) {
    switch (request) {
      case Ask ask -> replicas.accept(ask);
      case BrokerMessage _ -> broker.tell(request, akka.actor.ActorRef.noSender());
      case ReplicaMessage.FromQuorumMember _, ReplicaMessage.ControllerAsk _ ->
          quorumMember.tell(request, akka.actor.ActorRef.noSender());
      default -> {}
    }
  }

  /**
   * Delivers a reply if its actor has recently sent a request to this peer. Other replies are
   * dropped without closing the connection, because they may merely be late.
   */
  void deliverReply(Address peer, ActorRef<Object> recipient, Object reply) {
    if (recentRequesters.contains(recipient, peer) || parkedFollowers.contains(recipient, peer)) {
      recipient.tell(reply);
    }
  }

  /** Returns the actor that gets the reply to a request, or null if the request has no reply. */
  private static @Nullable ActorRef<?> replyToOf(Object request) {
    return switch (request) {
      case Ask ask -> ask.replyTo();
      case ReplicaMessage.QuorumAsk wrapped -> wrapped.ask().replyTo();
      case ReplicaMessage.Vote vote -> vote.replyTo();
      case ReplicaMessage.Hello hello -> hello.replyTo();
      case ReplicaMessage.ControllerAsk ask -> ask.replyTo();
      case BrokerMessage message -> replyToOfBrokerMessage(message);
      default -> null;
    };
  }

  private static @Nullable ActorRef<?> replyToOfBrokerMessage(BrokerMessage request) {
    return switch (request) {
      case BrokerMessage.DescribeTopic describe -> describe.replyTo();
      case BrokerMessage.ListTopics list -> list.replyTo();
      case BrokerMessage.DescribeReplica describe -> describe.replyTo();
      case BrokerMessage.DescribeLogEnd describe -> describe.replyTo();
      case BrokerMessage.AskController ask -> ask.replyTo();
      case BrokerMessage.AskGroup ask -> ask.replyTo();
      case BrokerMessage.FetchRange _, BrokerMessage.RangeFetched _, BrokerMessage.Local _ -> null;
    };
  }
}
