package io.tidemark.cluster.internal.hosting;

import io.tidemark.internal.stream.StateCheckpoint;
import io.tidemark.internal.stream.CheckpointWriter;
import static org.assertj.core.api.Assertions.assertThat;

import io.tidemark.internal.supervision.BackgroundFailures;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class StateCheckpointFileTest {
  @Test
  void a_failure_to_write_the_checkpoint_is_reported_as_a_background_failure(@TempDir Path folder)
      throws IOException {
    BackgroundFailures failures = new BackgroundFailures(() -> 0);
    Path blocked = folder.resolve("streams");
    Files.createDirectories(blocked.resolve("obstacle"));
    var origin =
        new StateCheckpoint.Origin(
            /* log= */ "", /* schema= */ "", /* offset= */ 1, /* leaderEpoch= */ 0);

    new StateCheckpointFile(() -> blocked, failures).write(new CheckpointWriter().finish(origin));

    assertThat(failures.current())
        .extracting(BackgroundFailures.Failure::work)
        .containsExactly("Storing a checkpoint");
  }
}
