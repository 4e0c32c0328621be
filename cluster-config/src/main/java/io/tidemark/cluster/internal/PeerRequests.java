package io.tidemark.cluster.internal;

import akka.actor.Address;
import akka.actor.typed.ActorRef;
import io.tidemark.channel.DataChannels;
import io.tidemark.metadata.Broker;
import io.tidemark.metadata.MetadataImage;
import io.tidemark.protocol.FetchRequest;
import io.tidemark.protocol.ReplicaRequest;
import io.tidemark.protocol.ReplicaResponse;
import io.tidemark.replica.ReplicaCore;
import io.tidemark.replica.actor.LocalReplicas;
import io.tidemark.replica.actor.RemoteReplicas;
import io.tidemark.security.RequestGate;
import io.tidemark.wire.Callers;
import io.tidemark.wire.ReplicaMessage;
import io.tidemark.wire.ReplicaMessage.Ask;
import java.util.function.Supplier;

/** The requests between this node and the replicas of the cluster, in both directions. */
record PeerRequests(
    DataChannels channels, LocalReplicas running, Supplier<MetadataImage> image, RequestGate gate)
    implements RemoteReplicas {

  @Override
  public void ask(int broker, Ask request) {
    Broker peer = image.get().brokers().get(broker);
    if (peer != null) {
      channels.ask(peer.address(), request);
    }
  }

  /** Connects in advance, so that a new leader can be reached immediately. */
  void connectToOthers(int self) {
    for (Broker broker : image.get().brokers().values()) {
      if (broker.id() != self && !broker.fenced()) {
        channels.connect(broker.address());
      }
    }
  }

  /** Passes a request to this node's replica. Only the broker starts replicas, no request does. */
  void received(Ask ask) {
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
    Broker follower = image.brokers().get(fetch.replicaId());
    return follower != null && !follower.address().equals(BrokerAllocation.hostPort(sender));
  }

  private <A extends ReplicaResponse> void refuse(Ask ask, ReplicaRequest<A> request) {
    gate.pass(
        Callers.of(ask.replyTo()),
        request,
        response ->
            channels.tell(ask.replyTo(), new ReplicaMessage.Reply(ask.requestId(), response)),
        answer -> answer.accept(ReplicaCore.refusedWithoutReplica(request)));
  }
}
