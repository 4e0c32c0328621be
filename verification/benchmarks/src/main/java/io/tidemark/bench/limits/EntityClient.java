package io.tidemark.bench.limits;

import akka.pattern.Patterns;
import io.tidemark.bench.accounts.NodeAddressLookup;
import io.tidemark.bench.harness.BenchCluster;
import io.tidemark.internal.cli.local.BlockingRequests;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Spreads {@link EntityRequest}s over the nodes that are ready, as a load balancer would, and
 * repeats each request until it succeeds. It counts failed recoveries, except on a node that the
 * benchmark has stopped in the meantime. This class is thread-safe.
 */
public final class EntityClient {
  private static final Duration TIMEOUT = Duration.ofSeconds(150);
  private static final long RETRY_MS = 200;

  private final BenchCluster bench;
  private final List<Integer> readyNodes = new ArrayList<>();
  private final Map<CompletableFuture<EntityOutcome>, Integer> nodeByRequest =
      new ConcurrentHashMap<>();
  private final AtomicLong failedRecoveries = new AtomicLong();
  private int sent;

  public EntityClient(BenchCluster bench) {
    this.bench = bench;
  }

  /** Waits until the nodes are ready, and sends requests to them from then on. */
  public void connect(List<Integer> nodes) throws InterruptedException {
    long since = System.nanoTime();
    var ready = nodes.stream().map(node -> new CompletableFuture<Object>()).toList();
    var allReady = CompletableFuture.allOf(ready.toArray(CompletableFuture<?>[]::new));
    while (!allReady.isDone()) {
      for (int i = 0; i < nodes.size(); i++) {
        ask(nodes.get(i), StoredDataExtension.START).thenAccept(ready.get(i)::complete);
      }
      BlockingRequests.awaitQuietly(allReady, RETRY_MS);
      bench.processes().checkNodes();
      RetryingRequestRunner.requirePatience(since, "the nodes " + nodes + " have not been ready");
    }
    synchronized (this) {
      readyNodes.addAll(nodes);
    }
  }

  /** Stops using the nodes, and repeats their unanswered requests on other nodes. */
  public synchronized void disconnect(List<Integer> nodes) {
    readyNodes.removeAll(nodes);
    nodeByRequest.forEach(
        (outcome, node) -> {
          if (nodes.contains(node)) {
            outcome.complete(EntityOutcome.NOT_ACKNOWLEDGED);
          }
        });
  }

  /** The result fails only if an entity has lost acknowledged events. */
  public CompletionStage<?> send(EntityRequest request) {
    var result = new CompletableFuture<EntityOutcome>();
    sendUntilDone(request, result);
    return result;
  }

  private void sendUntilDone(EntityRequest request, CompletableFuture<EntityOutcome> result) {
    attempt(request)
        .thenAccept(
            outcome -> {
              if (outcome == EntityOutcome.RECOVERY_FAILED
                  && failedRecoveries.incrementAndGet() == 1) {
                bench.progress().printMessage("the first recovery has failed: " + request);
              }
              if (outcome == EntityOutcome.DONE) {
                result.complete(outcome);
              } else if (outcome == EntityOutcome.DATA_LOST) {
                result.completeExceptionally(
                    new IllegalStateException(
                        "acknowledged events are missing or wrong: " + request));
              } else {
                CompletableFuture.delayedExecutor(
                        RETRY_MS,
                        TimeUnit.MILLISECONDS,
                        bench.processes().system().executionContext())
                    .execute(() -> sendUntilDone(request, result));
              }
            });
  }

  private synchronized CompletionStage<EntityOutcome> attempt(EntityRequest request) {
    if (readyNodes.isEmpty()) {
      return CompletableFuture.completedFuture(EntityOutcome.NOT_ACKNOWLEDGED);
    }
    int node = readyNodes.get(sent++ % readyNodes.size());
    var outcome = new CompletableFuture<EntityOutcome>();
    nodeByRequest.put(outcome, node);
    ask(node, request.text())
        .thenApply(reply -> EntityOutcome.valueOf((String) reply))
        .exceptionally(timeout -> EntityOutcome.RECOVERY_FAILED)
        .thenAccept(outcome::complete);
    return outcome.whenComplete((reply, failure) -> nodeByRequest.remove(outcome));
  }

  private CompletionStage<Object> ask(int node, String message) {
    var system = bench.processes().system().classicSystem();
    var address = NodeAddressLookup.of(system, bench.nodes().remotingAddresses().get(node - 1));
    return Patterns.ask(
        system.actorSelection(address + "/system/" + StoredDataExtension.ACTOR_NAME),
        message,
        TIMEOUT);
  }

  long failedRecoveries() {
    return failedRecoveries.get();
  }
}
