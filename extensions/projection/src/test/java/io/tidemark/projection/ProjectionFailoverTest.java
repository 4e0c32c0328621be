package io.tidemark.projection;

import static io.tidemark.entities.JournalQueries.IDENTIFIER;
import static io.tidemark.projection.RunningProjections.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import akka.Done;
import akka.actor.typed.ActorSystem;
import akka.projection.ProjectionId;
import akka.projection.eventsourced.javadsl.EventSourcedProvider;
import akka.projection.javadsl.Handler;
import io.tidemark.entities.Notebook;
import io.tidemark.testkit.TidemarkTestKit;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

@Tag("long")
class ProjectionFailoverTest {
  @RegisterExtension
  private static final TidemarkTestKit TIDEMARK =
      TidemarkTestKit.threeNodes()
          .withSettings(
              """
              include required(classpath("tidemark-journal.conf"))
              tidemark.entities.partitions = 2
              """);

  /** Starts an instance whose handler never finishes the given events. */
  private RunningProjections startOn(int node, List<String> seen, Set<String> neverFinished) {
    ActorSystem<Void> system = TIDEMARK.node(node);
    RunningProjections projections = new RunningProjections(system);
    Duration backoff = Duration.ofMillis(200);
    projections.start(
        TidemarkProjection.atLeastOnce(
                ProjectionId.of("orders", "all"),
                EventSourcedProvider.<String>eventsBySlices(system, IDENTIFIER, "Order", 0, 1023),
                () ->
                    Handler.fromFunction(
                        it -> {
                          seen.add(it.event());
                          return neverFinished.contains(it.event())
                              ? new CompletableFuture<>()
                              : CompletableFuture.completedFuture(Done.done());
                        }))
            .withRestartBackoff(backoff, backoff, 0));
    return projections;
  }

  @Test
  void a_second_instance_is_refused_until_the_node_of_the_first_is_killed_and_then_skips_nothing() {
    List<String> seenByFirst = new CopyOnWriteArrayList<>();
    List<String> seenBySecond = new CopyOnWriteArrayList<>();
    Notebook order = Notebook.of(TIDEMARK.node(1), "Order|1", "", "").write("a", "b");
    // A node that is killed within this JVM may still save the offset of a finished event.
    RunningProjections first = startOn(3, seenByFirst, Set.of("unfinished"));
    eventually().until(() -> seenByFirst.size() == 2);
    first.awaitCaughtUp("Order|1");

    RunningProjections second = startOn(2, seenBySecond, Set.of());
    eventually().until(second::failures, it -> it.contains("is still running"));
    order.write("unfinished");
    eventually().until(() -> seenByFirst, List.of("a", "b", "unfinished")::equals);
    assertThat(seenBySecond).isEmpty();

    TIDEMARK.kill(3);

    eventually().until(() -> seenBySecond, List.of("unfinished")::equals);
    order.write("later");
    eventually().until(() -> seenBySecond, List.of("unfinished", "later")::equals);
    second.stopAll();
  }
}
