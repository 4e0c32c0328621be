package io.tidemark.chaos;

import static io.tidemark.internal.invariant.Invariant.ONE_VOTE_PER_EPOCH;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.tidemark.chaos.workload.ViolationKind;
import io.tidemark.chaos.workload.ViolationLog;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class InvariantLogScanTest {
  @Test
  void a_violated_invariant_in_a_node_log_counts_as_a_finding(@TempDir Path directory)
      throws IOException {
    Throwable violation =
        catchThrowable(() -> ONE_VOTE_PER_EPOCH.check(false, "for %s and %s", 1, 2));
    Path log =
        Files.write(
            directory.resolve("node.log"), List.of("ERROR the disk is full", violation.toString()));
    ViolationLog findings = new ViolationLog();

    InvariantLogScan.scan(3, log, findings);

    assertThat(findings.count(ViolationKind.INVARIANTS)).isEqualTo(1);
    assertThat(findings.describe().get(0)).contains("node 3", "ONE_VOTE_PER_EPOCH (for 1 and 2)");
  }
}
