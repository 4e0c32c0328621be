package io.tidemark.projection;

import static io.tidemark.entities.JournalQueries.IDENTIFIER;
import static io.tidemark.entities.SharedNode.result;
import static io.tidemark.projection.RunningProjections.eventually;
import static io.tidemark.projection.RunningProjections.handler;

import akka.actor.typed.ActorSystem;
import akka.projection.ProjectionId;
import akka.projection.eventsourced.javadsl.EventSourcedProvider;
import io.tidemark.cluster.internal.hosting.Readers;
import io.tidemark.cluster.internal.node.Node;
import io.tidemark.entities.Notebook;
import io.tidemark.internal.readers.Registration;
import io.tidemark.testkit.TidemarkTestKit;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

@Tag("long")
class ExpiredProjectionTest {
  @RegisterExtension
  private static final TidemarkTestKit TIDEMARK =
      TidemarkTestKit.singleNode()
          .withSettings(
              """
              include required(classpath("tidemark-journal.conf"))
              tidemark.entities.partitions = 1
              tidemark.max-reader-wait = 20 s
              """);

  private final ActorSystem<Void> system = TIDEMARK.node(1);
  private final RunningProjections stopped = new RunningProjections(system);
  private final RunningProjections idle = new RunningProjections(system);
  private final List<String> seen = new CopyOnWriteArrayList<>();

  private void start(RunningProjections projections, String name) {
    ProjectionId id = ProjectionId.of(name, "0");
    Duration backoff = Duration.ofMillis(100);
    projections.start(
        TidemarkProjection.atLeastOnce(
                id,
                EventSourcedProvider.<String>eventsBySlices(system, IDENTIFIER, name, 0, 1023),
                () -> handler(it -> seen.add(it.event())))
            .withRestartBackoff(backoff, backoff, 0));
    eventually().until(() -> projections.hasStarted(id));
  }

  @Test
  void
      a_stopped_projection_fails_after_the_maximum_wait_until_it_is_resumed_but_an_idle_one_does_not() {
    start(idle, "Idle");
    start(stopped, "Stopped");
    stopped.stopAll();

    Notebook.of(system, "Stopped|1", "", "").write("deleted").write("kept").deleteEventsTo(1);

    eventually().until(stopped::awaitedReaders, Set.of("projection/Stopped")::equals);
    eventually().until(stopped::awaitedReaders, Set::isEmpty);
    start(stopped, "Stopped");
    eventually()
        .until(stopped::failures, it -> it.contains("projection/Stopped has fallen behind"));
    Notebook.of(system, "Idle|1", "", "").write("idle");
    eventually().until(() -> seen.equals(List.of("idle")));

    result(new Readers(Node.of(system)).setProjectionStatus("Stopped", Registration.Status.ACTIVE));
    eventually().until(() -> seen.contains("kept"));
    stopped.stopAll();
    idle.stopAll();
  }
}
