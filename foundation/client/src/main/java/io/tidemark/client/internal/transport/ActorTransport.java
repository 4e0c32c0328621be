package io.tidemark.client.internal.transport;

import akka.actor.ActorIdentity;
import akka.actor.ActorSelection;
import akka.actor.Identify;
import akka.actor.typed.ActorRef;
import akka.actor.typed.ActorSystem;
import akka.actor.typed.DispatcherSelector;
import akka.pattern.Patterns;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.channel.PeerConnections;
import io.tidemark.internal.dispatch.ForeignStages;
import io.tidemark.internal.wire.ActorSystemIdentity;
import io.tidemark.internal.wire.BrokerMessage;
import io.tidemark.internal.wire.ReplicaMessage;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.Function;

/**
 * Sends a client's requests to brokers over the connections that nodes use among each other. It is
 * for actor systems that may access the nodes' remoting ports, such as the nodes themselves. Other
 * clients connect to a broker's client port with {@link ClientPortTransport}.
 */
public final class ActorTransport implements BrokerTransport {
  private static final String NO_BROKER_MESSAGE =
      "no broker runs at %s; its node may be starting or stopping";

  private final PeerConnections peers;

  /** Runs the callbacks of an ask, so that the responding actor does not wait for them. */
  private final Executor responseExecutor;

  public ActorTransport(ActorSystem<?> system) {
    ActorSystemIdentity.get(system).resetClientCheck();
    this.peers = PeerConnections.get(system);
    this.responseExecutor =
        system.dispatchers().lookup(DispatcherSelector.fromConfig("tidemark.blocking-dispatcher"));
  }

  @Override
  public void tell(String address, BrokerMessage message) {
    peers.tell(address, message);
  }

  @Override
  public <T> CompletionStage<Object> ask(
      String address, Function<ActorRef<T>, BrokerMessage> createRequest, Duration timeout) {
    // Check for the broker before sending the request. In the other order, a broker that starts in
    // between would look present although the request was lost. A request to another node waits
    // for its connection instead.
    CompletableFuture<Object> absence =
        peers
            .localBrokerAt(address)
            .map(it -> failIfBrokerAbsent(it, address, timeout))
            .orElseGet(CompletableFuture::new);
    CompletionStage<T> response = peers.ask(address, createRequest, timeout);
    return CompletableFuture.anyOf(
        response
            .thenApplyAsync(ActorTransport::requireOwnCluster, responseExecutor)
            .toCompletableFuture(),
        absence);
  }

  /**
   * Fails if the response came from another cluster, which the serializer signals by replacing it
   * with an {@link Identify}.
   */
  private static Object requireOwnCluster(Object response) {
    if (response instanceof Identify dropped) {
      throw new NoResponseException(ErrorCode.BROKER_NOT_AVAILABLE, dropped.messageId().toString());
    }
    return response;
  }

  @Override
  public void tellReplica(String address, ReplicaMessage.Ask ask) {
    peers.sendRequest(address, ask);
  }

  @Override
  public long messageLossCount(String address) {
    return peers.messageLossCount(address);
  }

  @Override
  public List<String> blockedDataPorts() {
    return peers.blockedPorts();
  }

  /**
   * Probes for the broker's actor, and returns a future that fails if there is none, for example
   * because the node is still starting. A request is then lost, so waiting for its response is
   * useless. If the actor exists, the future never completes.
   */
  private CompletableFuture<Object> failIfBrokerAbsent(
      ActorSelection broker, String address, Duration timeout) {
    CompletableFuture<Object> absence = new CompletableFuture<>();
    ForeignStages.detachInline(Patterns.ask(broker, new Identify(address), timeout))
        .thenAcceptAsync(
            identity -> {
              if (((ActorIdentity) identity).getActorRef().isEmpty()) {
                absence.completeExceptionally(
                    new NoResponseException(
                        ErrorCode.BROKER_NOT_AVAILABLE, NO_BROKER_MESSAGE.formatted(address)));
              }
            },
            responseExecutor);
    return absence;
  }
}
