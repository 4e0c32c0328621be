package io.tidemark.cluster.internal.replica;

import akka.actor.Address;
import akka.actor.typed.ActorRef;
import io.tidemark.internal.channel.DataChannels;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.metadata.RegisteredBroker;
import io.tidemark.internal.protocol.replica.FetchRequest;
import io.tidemark.internal.protocol.replica.ReplicaRequest;
import io.tidemark.internal.protocol.replica.ReplicaResponse;
import io.tidemark.internal.replica.ReplicaCore;
import io.tidemark.internal.replica.actor.LocalReplicas;
import io.tidemark.internal.replica.actor.RemoteReplicas;
import io.tidemark.internal.security.RequestGate;
import io.tidemark.internal.wire.CallerResolver;
import io.tidemark.internal.wire.ReplicaMessage;
import io.tidemark.internal.wire.ReplicaMessage.Ask;
import java.util.function.Supplier;

/** The requests between this node and the replicas of the cluster, in both directions. */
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

  /** Connects in advance, so that a new leader can be reached immediately. */
  public void connectToOthers(int self) {
    for (RegisteredBroker broker : image.get().brokers().values()) {
      if (broker.id() != self && !broker.fenced()) {
        channels.connect(broker.address());
      }
    }
  }

  /** Passes a request to this node's replica. Only the broker starts replicas, no request does. */
  public void received(Ask ask) {
    if (isOfOtherBroker(ask.request(), ask.replyTo().path().address(), image.get())) {
      return;
    }
    ActorRef<ReplicaMessage> replica = running.find(ask.request().partition());
    if (replica != null) {
      replica.tell(ask);
    } else {
      refuse(ask, ask.request());
    }
  }

  /**
   * A node fetches only as its own broker. The leader itself rejects a broker that it does not know
   * yet, and that follower retries.
   */
  static boolean isOfOtherBroker(ReplicaRequest<?> request, Address sender, MetadataImage image) {
    if (!(request instanceof FetchRequest fetch) || !fetch.isFromReplica()) {
      return false;
    }
    RegisteredBroker follower = image.brokers().get(fetch.replicaId());
    return follower != null
        && !follower.address().equals(BrokerShardAllocationStrategy.hostPort(sender));
  }

  private <A extends ReplicaResponse> void refuse(Ask ask, ReplicaRequest<A> request) {
    gate.pass(
        CallerResolver.of(ask.replyTo()),
        request,
        response ->
            channels.tell(ask.replyTo(), new ReplicaMessage.Reply(ask.requestId(), response)),
        answer -> answer.accept(ReplicaCore.refusedWithoutReplica(request)));
  }
}
