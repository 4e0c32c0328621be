package io.tidemark.cluster.internal.replica;

import akka.actor.Address;
import akka.actor.typed.ActorRef;
import io.tidemark.internal.channel.DataChannels;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.metadata.RegisteredBroker;
import io.tidemark.internal.protocol.replica.FetchRequest;
import io.tidemark.internal.protocol.replica.Fetcher;
import io.tidemark.internal.protocol.replica.ReplicaRequest;
import io.tidemark.internal.protocol.replica.ReplicaResponse;
import io.tidemark.internal.protocol.replica.SessionRequest;
import io.tidemark.internal.protocol.replica.SessionResponse;
import io.tidemark.internal.replica.ReplicaCore;
import io.tidemark.internal.replica.actor.LocalReplicas;
import io.tidemark.internal.replica.actor.RemoteReplicas;
import io.tidemark.internal.security.RequestGate;
import io.tidemark.internal.wire.CallerResolver;
import io.tidemark.internal.wire.ReplicaMessage;
import io.tidemark.internal.wire.ReplicaMessage.Ask;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * Routes the requests that replicas send each other, such as a follower's Fetch, between this node
 * and other brokers. It sends an outgoing request to the broker's registered address. It passes an
 * incoming request to the local replica of its partition, or responds with an error if none is
 * running.
 */
public record PeerRequestRouter(
    DataChannels channels, LocalReplicas running, Supplier<MetadataImage> image, RequestGate gate)
    implements RemoteReplicas {

  @Override
  public void ask(int broker, Ask request) {
    RegisteredBroker peer = image.get().brokers().get(broker);
    if (peer != null) {
      channels.ask(peer.address(), request);
    }
  }

  /** Connects to all other unfenced brokers in advance, so that a new leader can be reached immediately. */
  public void connectToOthers(int self) {
    for (RegisteredBroker broker : image.get().brokers().values()) {
      if (broker.id() != self && !broker.fenced()) {
        channels.connect(broker.address());
      }
    }
  }

  /**
   * Passes a peer's request to the local replica or its standby, or rejects it if the replica is
   * not running. A request never starts a replica; only the broker does.
   */
  public void received(Ask ask) {
    if (isOfOtherBroker(ask.request(), ask.replyTo().path().address(), image.get())) {
      return;
    }
    ActorRef<ReplicaMessage> replica = running.find(ask.request().partition());
    if (replica == null) {
      refuse(ask, ask.request());
    } else if (ask.request() instanceof SessionRequest request) {
      // The replica's actor would only pass it on.
      passGate(
          ask,
          request,
          answer ->
              running.askStandby(request, response -> answer.accept((SessionResponse) response)));
    } else {
      replica.tell(ask);
    }
  }

  /**
   * Returns whether a follower's fetch comes from another address than that broker has registered.
   * Such a fetch must be dropped, because it would acknowledge records in the real follower's name.
   * The leader itself rejects brokers that it does not know yet.
   */
  static boolean isOfOtherBroker(ReplicaRequest<?> request, Address sender, MetadataImage image) {
    if (!(request instanceof FetchRequest fetch)
        || !(fetch.fetcher() instanceof Fetcher.Follower fetcher)) {
      return false;
    }
    RegisteredBroker follower = image.brokers().get(fetcher.replicaId());
    return follower != null
        && !follower.address().equals(BrokerShardAllocationStrategy.hostPort(sender));
  }

  private <A extends ReplicaResponse> void refuse(Ask ask, ReplicaRequest<A> request) {
    passGate(ask, request, answer -> answer.accept(ReplicaCore.refusedWithoutReplica(request)));
  }

  /** Lets the {@link RequestGate} authorize and count a request. An authorized request is passed to the handler, and the response or rejection is sent to the peer. */
  private <A extends ReplicaResponse> void passGate(
      Ask ask, ReplicaRequest<A> request, Consumer<Consumer<A>> next) {
    gate.pass(
        CallerResolver.of(ask.replyTo()),
        request,
        response ->
            channels.tell(ask.replyTo(), new ReplicaMessage.Reply(ask.requestId(), response)),
        next);
  }
}
