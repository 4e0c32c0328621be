package io.tidemark.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.tidemark.internal.cli.local.TemporaryDirectories;
import io.tidemark.kubernetes.Users.Failure;
import io.tidemark.processes.ForkedJava;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * Restarts each pod's sidecar under load. Nothing that was confirmed is lost, nothing runs twice,
 * no node exits, and no request fails. The pods' logs are in {@code target/kubernetes}.
 */
@Tag("long")
@ExtendWith(PodNamespaces.class)
class KubernetesTest {
  private static final Path LOGS = Path.of("target", "kubernetes").toAbsolutePath();
  private static final Predicate<Pod> NO_POD = pod -> false;

  // These exist only in the JVM that runs in the namespaces.
  private static Cluster cluster;
  private static StatefulSet statefulSet;
  private static Users users;
  private static WitnessLog witnesses;

  /** Runs outside of the namespaces, so that these files do not belong to root. */
  @BeforeAll
  static void prepareFiles() throws Exception {
    ForkedJava.production();
    TemporaryDirectories.delete(Files.createDirectories(LOGS));
    Files.createDirectories(LOGS);
  }

  @Test
  @Tag("share-pods")
  void restarting_each_pods_sidecar_shuts_down_no_node_and_fails_no_request() throws Exception {
    deploy(true);

    underLoad(
        "a sidecar restarts",
        NO_POD,
        () -> {
          for (Pod pod : statefulSet.pods()) {
            pod.sidecar().restart();
            users.awaitPurchases();
          }
        });
  }

  /** Runs a situation while users buy tickets. Only requests to the given pods may fail. */
  private static void underLoad(String situation, Predicate<Pod> mayFail, Events.Work steps)
      throws Exception {
    Events.print("=== %s", situation);
    long beganAt = System.nanoTime();
    users.start();
    steps.run();
    users.awaitPurchases();
    List<Failure> failures = new ArrayList<>(users.stop());
    Events.print(
        "RESULT %s (%.0f s): %s", situation, Events.secondsSince(beganAt), users.summary());

    failures.removeIf(failure -> failure.pod().filter(mayFail).isPresent());
    assertThat(failures).as("the failed requests").isEmpty();
    assertNothingIsLostOrRanTwice();
  }

  private static void assertNothingIsLostOrRanTwice() throws Exception {
    users.assertCustomersHaveTheirTickets();
    users.assertSoldSeatsAreTaken();
    awaitWitnesses();
    witnesses.assertNothingRanTwice();
  }

  private static void awaitWitnesses() throws Exception {
    int lineCount = witnesses.lines().size();
    statefulSet.await(
        "a sign of life from each witness", () -> witnesses.allHaveReportedSince(lineCount));
  }

  /** Starts the example, and waits until it has sold tickets. */
  private static void deploy(boolean withSidecars) throws Exception {
    cluster = new Cluster(LOGS, new CpuLimit(Options.MILLICORES));
    JsonNode variables = cluster.manifests.container().required("env");
    PodTemplate template =
        new PodTemplate(Image.ofExample(cluster.directory), variables, withSidecars, 0);
    statefulSet =
        new StatefulSet(cluster, template.plusVariable("BACKUP_URL", cluster.backupStore));
    users = new Users(cluster, statefulSet);
    witnesses = new WitnessLog(cluster.witnessLog);
    statefulSet.awaitRollout();
    underLoad("the first requests", NO_POD, () -> {});
  }
}
