package io.tidemark.projection;

import static io.tidemark.entities.SharedNode.result;
import static io.tidemark.projection.RunningProjections.eventually;
import static io.tidemark.projection.RunningProjections.handler;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import akka.actor.typed.ActorSystem;
import akka.projection.ProjectionId;
import akka.projection.eventsourced.javadsl.EventSourcedProvider;
import akka.projection.javadsl.ProjectionManagement;
import io.tidemark.entities.JournalQueries;
import io.tidemark.entities.Notebook;
import io.tidemark.entities.internal.projection.ProjectionOffsets;
import io.tidemark.internal.entityjournal.projection.StoredProjection;
import io.tidemark.testkit.TidemarkTestKit;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("long")
class RestoredProjectionTest {
  private static final ProjectionId ID = ProjectionId.of("mail", "0");

  @TempDir private Path store;
  private final List<String> seen = new CopyOnWriteArrayList<>();

  private RunningProjections start(ActorSystem<?> system) {
    RunningProjections projections = new RunningProjections(system);
    projections.start(
        TidemarkProjection.atLeastOnce(
            ID,
            EventSourcedProvider.<String>eventsBySlices(
                system, JournalQueries.IDENTIFIER, "Account", 0, 1023),
            () -> handler(envelope -> seen.add(envelope.event()))));
    return projections;
  }

  @Test
  void
      a_restored_projection_pauses_until_the_restore_is_finished_and_resumes_at_the_backed_up_offset() {
    TidemarkTestKit site =
        TidemarkTestKit.singleNode()
            .withSettings("include required(classpath(\"tidemark-journal.conf\"))")
            .withSettings("tidemark.backup.url = \"%s\"".formatted(store.toUri()));
    List<StoredProjection> backedUp;
    try (TidemarkTestKit old = site.start()) {
      Notebook account = Notebook.of(old.node(1), "Account|anna", "", "").write("processed");
      RunningProjections projections = start(old.node(1));
      eventually().until(() -> seen.size() == 1);
      projections.stopAll();
      account.write("waiting");
      backedUp = result(ProjectionOffsets.get(old.node(1)).list());
      result(old.client().admin().backups().take(progress -> {}));
    }

    try (TidemarkTestKit restored =
        site.withSettings("tidemark.restore.from = \"%s\"".formatted(store.toUri())).start()) {
      ActorSystem<Void> system = restored.node(1);
      RunningProjections projections = start(system);
      projections.awaitManageable(ID);
      // These requests take more round trips than a projection needs to take over its offset.
      for (int i = 0; i < 10; i++) {
        assertTrue(result(ProjectionManagement.get(system).getOffset(ID)).isPresent());
      }
      Notebook.of(system, "Account|anna", "", "").write("new");
      assertEquals(backedUp, result(ProjectionOffsets.get(system).list()));
      assertEquals(List.of("processed"), seen);

      result(restored.client().admin().backups().finishRestore());

      projections.awaitCaughtUp("Account|anna");
      assertEquals(List.of("processed", "waiting", "new"), seen);
    }
  }
}
