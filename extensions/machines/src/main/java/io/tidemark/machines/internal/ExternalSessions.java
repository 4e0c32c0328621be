package io.tidemark.machines.internal;

import akka.Done;
import akka.actor.typed.ActorSystem;
import io.tidemark.client.internal.session.SessionClient;
import io.tidemark.client.internal.transport.ClusterNodes;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * Owns the connections and sessions of an application that uses state machines from outside the
 * cluster, so that they can be closed together. There is one {@link SessionClient}, which sends
 * commands and queries, for each state machine type's topic. This class is thread-safe.
 */
public final class ExternalSessions {
  private final ActorSystem<?> system;
  private final ClusterNodes nodes;
  private final Map<String, SessionClient> clientsByTopic = new HashMap<>();
  private boolean isStopped;

  public ExternalSessions(ActorSystem<?> system, ClusterNodes nodes) {
    this.system = system;
    this.nodes = nodes;
  }

  /** Returns the client for a state machine type's topic, and creates it on first use. */
  public synchronized SessionClient forTopic(String topic) {
    if (isStopped) {
      throw new IllegalStateException(
          "Cannot use topic '%s', because this client was stopped. Call Machines.connect again."
              .formatted(topic));
    }
    return clientsByTopic.computeIfAbsent(
        topic, absent -> new SessionClient(system, nodes, topic, /* localBroker= */ -1));
  }

  /** Stops all session clients, and then closes the connections. */
  public synchronized CompletionStage<Done> stop() {
    isStopped = true;
    CompletionStage<Done> allStopped = CompletableFuture.completedFuture(Done.done());
    for (SessionClient session : clientsByTopic.values()) {
      allStopped = allStopped.thenCombine(session.stop(), (earlier, done) -> done);
    }
    return allStopped.whenComplete((done, failure) -> nodes.close());
  }
}
