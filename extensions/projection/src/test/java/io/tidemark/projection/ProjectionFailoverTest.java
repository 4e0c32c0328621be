package io.tidemark.projection;

import static io.tidemark.entities.JournalQueries.IDENTIFIER;
import static io.tidemark.projection.RunningProjections.eventually;
import static io.tidemark.projection.RunningProjections.handler;
import static org.assertj.core.api.Assertions.assertThat;

import akka.actor.typed.ActorSystem;
import akka.projection.ProjectionId;
import akka.projection.eventsourced.javadsl.EventSourcedProvider;
import io.tidemark.entities.Notebook;
import io.tidemark.testkit.TidemarkTestKit;
import java.time.Duration;
import java.util.List;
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

  private RunningProjections startOn(int node, List<String> seen) {
    ActorSystem<Void> system = TIDEMARK.node(node);
    RunningProjections projections = new RunningProjections(system);
    Duration backoff = Duration.ofMillis(200);
    projections.start(
        TidemarkProjection.atLeastOnce(
                ProjectionId.of("orders", "all"),
                EventSourcedProvider.<String>eventsBySlices(system, IDENTIFIER, "Order", 0, 1023),
                () -> handler(it -> seen.add(it.event())))
            .withSaveOffset(2, Duration.ofHours(1))
            .withRestartBackoff(backoff, backoff, 0));
    return projections;
  }

  @Test
  void a_second_instance_is_refused_until_the_node_of_the_first_is_killed_and_then_skips_nothing() {
    List<String> seenByFirst = new CopyOnWriteArrayList<>();
    List<String> seenBySecond = new CopyOnWriteArrayList<>();
    Notebook order = Notebook.of(TIDEMARK.node(1), "Order|1", "", "").write("a", "b");
    RunningProjections first = startOn(3, seenByFirst);
    eventually().until(() -> seenByFirst.size() == 2);
    first.awaitCaughtUp("Order|1");

    RunningProjections second = startOn(2, seenBySecond);
    eventually().until(second::failures, it -> it.contains("is still running"));
    order.write("unsaved");
    eventually().until(() -> seenByFirst, List.of("a", "b", "unsaved")::equals);
    assertThat(seenBySecond).isEmpty();

    TIDEMARK.kill(3);

    eventually().until(() -> seenBySecond, List.of("unsaved")::equals);
    order.write("later");
    eventually().until(() -> seenBySecond, List.of("unsaved", "later")::equals);
    second.stopAll();
  }
}
