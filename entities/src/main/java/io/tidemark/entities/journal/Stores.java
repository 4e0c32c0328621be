package io.tidemark.entities.journal;

import akka.actor.typed.ActorSystem;
import akka.actor.typed.DispatcherSelector;
import akka.actor.typed.Extension;
import akka.actor.typed.ExtensionId;
import io.tidemark.client.TidemarkClient;
import io.tidemark.client.internal.Failures;
import io.tidemark.cluster.Tidemark;
import io.tidemark.cluster.internal.Node;
import io.tidemark.cluster.journal.EventStore;
import io.tidemark.cluster.journal.SnapshotStore;
import io.tidemark.cluster.journal.StateStore;
import io.tidemark.cluster.journal.Streams;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;

/** The stores of an actor system. The first use starts its node, on a thread that may block. */
public final class Stores implements Extension {
  /** The stores on a node that has started. */
  public record Started(
      TidemarkClient client,
      Streams streams,
      EventStore events,
      SnapshotStore snapshots,
      StateStore states) {}

  private static final class Id extends ExtensionId<Stores> {
    private static final Id INSTANCE = new Id();

    @Override
    public Stores createExtension(ActorSystem<?> system) {
      return new Stores(system);
    }
  }

  private final CompletableFuture<Started> started;

  private Stores(ActorSystem<?> system) {
    started =
        CompletableFuture.supplyAsync(
            () -> start(system),
            system
                .dispatchers()
                .lookup(DispatcherSelector.fromConfig("tidemark.blocking-dispatcher")));
  }

  private static Started start(ActorSystem<?> system) {
    TidemarkClient client = Tidemark.get(system).client();
    Streams streams = Node.of(system).journal();
    return new Started(
        client,
        streams,
        new EventStore(streams),
        new SnapshotStore(streams),
        new StateStore(streams));
  }

  public static Stores of(ActorSystem<?> system) {
    return Id.INSTANCE.apply(system);
  }

  /** Runs the call at once if the node has started. The stage fails with the call's own error. */
  public <T> CompletionStage<T> call(Function<Started, CompletionStage<T>> call) {
    CompletableFuture<T> result = new CompletableFuture<>();
    started
        .thenCompose(call)
        .whenComplete(
            (value, failure) -> {
              if (failure == null) {
                result.complete(value);
              } else {
                result.completeExceptionally(Failures.cause(failure));
              }
            });
    return result;
  }
}
