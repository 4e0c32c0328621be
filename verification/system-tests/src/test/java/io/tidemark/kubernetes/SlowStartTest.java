package io.tidemark.kubernetes;

import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.fasterxml.jackson.databind.JsonNode;
import io.tidemark.internal.cli.local.TemporaryDirectories;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * Starts the Kubernetes example with a quarter of a core for each pod, the default timeouts, both
 * JIT compilers and no class data archive. Such a JVM misses heartbeats while it loads its code,
 * and must become ready all the same. A pod that exits fails the test.
 *
 * <p>The pods' logs are in {@code target/slow-start}.
 */
@Tag("long")
@Tag("share-slow-start")
@ExtendWith(PodNamespaces.class)
class SlowStartTest {
  private static final Path LOGS = Path.of("target", "slow-start").toAbsolutePath();

  /** Runs outside of the namespaces, so that these files do not belong to root. */
  @BeforeAll
  static void prepareFiles() throws Exception {
    assumeTrue(CpuLimit.isSupported(), "This test limits the CPU time, which needs cgroup v1.");
    TemporaryDirectories.delete(Files.createDirectories(LOGS));
    Files.createDirectories(LOGS);
  }

  /** The first round begins with empty volumes, and later rounds with those of the round before. */
  @Test
  void three_pods_with_a_quarter_of_a_core_start_together_and_one_restarts_without_an_exit()
      throws Exception {
    Cluster cluster = new Cluster(LOGS, new CpuLimit(250));
    JsonNode variables = cluster.manifests.container().required("env");
    Image image = Image.withFullJvm(cluster.directory);
    StatefulSet statefulSet = new StatefulSet(cluster, new PodTemplate(image, variables, false, 0));
    WitnessLog witnesses = new WitnessLog(cluster.witnessLog);

    for (int round = 0; round < Options.SLOW_STARTS; round++) {
      Events.print("=== round %s: all pods start together", round + 1);
      awaitPodsAndWitnesses(statefulSet, witnesses);

      statefulSet.pod(round % 3).delete();
      awaitPodsAndWitnesses(statefulSet, witnesses);

      witnesses.assertNothingRanTwice();
      for (Pod pod : statefulSet.pods()) {
        pod.vanish();
        pod.remove();
      }
    }
  }

  private static void awaitPodsAndWitnesses(StatefulSet statefulSet, WitnessLog witnesses)
      throws Exception {
    statefulSet.awaitRollout();
    int lineCount = witnesses.lines().size();
    statefulSet.await(
        "a sign of life from each witness", () -> witnesses.allHaveReportedSince(lineCount));
  }
}
