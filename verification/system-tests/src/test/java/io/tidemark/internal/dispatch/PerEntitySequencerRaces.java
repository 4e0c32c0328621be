package io.tidemark.internal.dispatch;

import static io.tidemark.interleavings.Races.race;
import static io.tidemark.interleavings.Races.require;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;

/** The scenarios for {@link PerEntitySequencer} that {@code InterleavingsTest} explores. */
public final class PerEntitySequencerRaces {
  private final PerEntitySequencer sequencer = new PerEntitySequencer();
  private final AtomicInteger started = new AtomicInteger();
  private final CompletableFuture<Void> first = new CompletableFuture<>();
  private final CompletableFuture<Void> second = new CompletableFuture<>();

  public static List<Runnable> scenarios() {
    return List.of(
        () -> new PerEntitySequencerRaces().only_one_of_two_concurrent_operations_starts(),
        () ->
            new PerEntitySequencerRaces()
                .an_operation_that_arrives_as_its_predecessor_completes_runs_alone());
  }

  private void only_one_of_two_concurrent_operations_starts() {
    race(() -> submit(first), () -> submit(second));

    require(started.get() == 1, "one operation waits for the other");
  }

  private void an_operation_that_arrives_as_its_predecessor_completes_runs_alone() {
    submit(first);

    race(() -> first.complete(null), () -> submit(second));
    submit(new CompletableFuture<>());

    require(started.get() == 2, "the second operation runs, and the third waits");
  }

  private void submit(CompletableFuture<Void> operation) {
    sequencer.run(
        "entity",
        () -> {
          started.incrementAndGet();
          return operation;
        });
  }
}
