package io.tidemark.cluster.internal.replica;

import akka.actor.Address;
import akka.actor.typed.ActorRef;
import io.tidemark.cluster.internal.NodeAddresses;
import io.tidemark.internal.broker.actor.HeldRequests;
import io.tidemark.internal.channel.PeerConnections;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.metadata.RegisteredBroker;
import io.tidemark.internal.partition.ReplicaCore;
import io.tidemark.internal.partition.actor.LocalReplicas;
import io.tidemark.internal.partition.actor.RemoteReplicas;
import io.tidemark.internal.protocol.replica.FetchRequest;
import io.tidemark.internal.protocol.replica.Fetcher;
import io.tidemark.internal.protocol.replica.ReplicaRequest;
import io.tidemark.internal.protocol.replica.ReplicaResponse;
import io.tidemark.internal.protocol.replica.SessionRequest;
import io.tidemark.internal.protocol.replica.SessionResponse;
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
    PeerConnections connections,
    LocalReplicas localReplicas,
    Supplier<MetadataImage> image,
    RequestGate gate,
    HeldRequests heldRequests)
    implements RemoteReplicas {

  @Override
  public void send(int brokerId, Ask request) {
    RegisteredBroker peer = image.get().brokers().get(brokerId);
    if (peer != null) {
      connections.sendRequest(peer.address(), request);
    }
  }

  /**
   * Passes a peer's request to the local replica or its standby, or rejects it if the replica is
   * not running. A request never starts a replica; only the broker does. A request for a leader
   * that is about to start waits in {@link HeldRequests} first.
   */
  public void handleRequest(Ask envelope) {
    if (!heldRequests.tryHold(envelope.request(), () -> route(envelope))) {
      route(envelope);
    }
  }

  private void route(Ask envelope) {
    if (isFetchFromWrongAddress(
        envelope.request(), envelope.replyTo().path().address(), image.get())) {
      return;
    }
    ActorRef<ReplicaMessage> replica = localReplicas.find(envelope.request().partition());
    if (replica == null) {
      rejectWithoutReplica(envelope, envelope.request());
    } else if (envelope.request() instanceof SessionRequest request) {
      // The replica's actor would only pass it on.
      authorizeAndHandle(
          envelope,
          request,
          respond ->
              localReplicas.sendToStandby(
                  request, response -> respond.accept((SessionResponse) response)));
    } else {
      replica.tell(envelope);
    }
  }

  /**
   * Returns whether a follower's fetch comes from another address than that broker has registered.
   * Such a fetch must be dropped, because it would acknowledge records in the real follower's name.
   * The leader itself rejects brokers that it does not know yet.
   */
  static boolean isFetchFromWrongAddress(
      ReplicaRequest<?> request, Address sender, MetadataImage image) {
    if (!(request instanceof FetchRequest fetch)
        || !(fetch.fetcher() instanceof Fetcher.Follower fetcher)) {
      return false;
    }
    RegisteredBroker follower = image.brokers().get(fetcher.replicaId());
    return follower != null && !follower.address().equals(NodeAddresses.hostPort(sender));
  }

  private <A extends ReplicaResponse> void rejectWithoutReplica(
      Ask envelope, ReplicaRequest<A> request) {
    authorizeAndHandle(
        envelope, request, respond -> respond.accept(ReplicaCore.rejectionWithoutReplica(request)));
  }

  /**
   * Lets the {@link RequestGate} authorize and count a request. An authorized request is passed to
   * the handler, and the response or rejection is sent to the peer.
   */
  private <A extends ReplicaResponse> void authorizeAndHandle(
      Ask envelope, ReplicaRequest<A> request, Consumer<Consumer<A>> handler) {
    gate.handleRequest(
        CallerResolver.of(envelope.replyTo()),
        request,
        response -> connections.respond(envelope, response),
        handler);
  }
}
