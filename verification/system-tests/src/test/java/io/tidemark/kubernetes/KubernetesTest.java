package io.tidemark.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.tidemark.internal.cli.local.TemporaryDirectories;
import io.tidemark.kubernetes.Users.Failure;
import io.tidemark.processes.ForkedJava;
import io.tidemark.processes.Polling;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer.OrderAnnotation;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * Takes the Kubernetes example through an ordinary day, under load. In every situation, nothing
 * that was confirmed is lost, nothing runs twice, no node exits unless its pod is deleted, and no
 * request to a healthy, ready pod fails.
 *
 * <p>Each test can run alone. Together they share one deployment, and their order saves restarts.
 * The lines that begin with "RESULT" have the figures for the guide, and {@link Options} lists what
 * a measurement can vary. The pods' logs are in {@code target/kubernetes}.
 */
@Tag("long")
@ExtendWith(PodNamespaces.class)
@TestMethodOrder(OrderAnnotation.class)
class KubernetesTest {
  private static final Path LOGS = Path.of("target", "kubernetes").toAbsolutePath();
  private static final Predicate<Pod> NO_POD = pod -> false;

  /** Only names the pod and its log. The front end's environment does not contain the index. */
  private static final int FRONT_END_INDEX = 99;

  // These exist only in the JVM that runs in the namespaces.
  private static Cluster cluster;
  private static StatefulSet statefulSet;
  private static Users users;
  private static Operator operator;
  private static WitnessLog witnesses;

  /** Runs outside of the namespaces, so that these files do not belong to root. */
  @BeforeAll
  static void prepareFiles() throws Exception {
    ForkedJava.production();
    TemporaryDirectories.delete(Files.createDirectories(LOGS));
    Files.createDirectories(LOGS);
  }

  @Test
  @Order(1)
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

  @Test
  @Order(2)
  @Tag("share-pods")
  void no_request_fails_during_rolling_updates_with_new_addresses() throws Exception {
    deployUnlessRunning();

    for (int update = 1; update <= Options.ROLLING_UPDATES; update++) {
      underLoad(
          "rolling update " + update,
          NO_POD,
          () -> {
            statefulSet.setTemplate(statefulSet.template().withSidecar(false).restarted());
            statefulSet.awaitRollout();
          });
    }
  }

  @Test
  @Order(3)
  @Tag("share-pods")
  void the_pod_of_a_vanished_host_is_replaced_whether_or_not_it_was_the_controller()
      throws Exception {
    deploy(false);

    Pod controller = findController();
    Pod follower =
        statefulSet.pods().stream().filter(pod -> pod != controller).findFirst().orElseThrow();
    loseHostOf(follower, "a host vanishes");
    loseHostOf(findController(), "the controller's host vanishes");
  }

  private static void loseHostOf(Pod lost, String situation) throws Exception {
    underLoad(
        situation,
        lost::equals,
        () -> {
          lost.vanish();
          users.awaitPurchases();
          awaitWitnesses();
          lost.remove();
          statefulSet.awaitRollout();
        });
  }

  @Test
  @Order(4)
  @Tag("share-pods")
  void a_release_without_its_state_machines_stops_rolling_out_and_can_be_rolled_back()
      throws Exception {
    deploy(false);
    PodTemplate good = statefulSet.template();
    PodTemplate bad = good.withImage(Image.withoutStateMachines(cluster.directory));

    Pod first = statefulSet.pod(0);
    Pod second = statefulSet.pod(1);

    underLoad(
        "a bad release and its rollback",
        NO_POD,
        () -> {
          statefulSet.setTemplate(bad);
          statefulSet.await(
              "a pod that says why the update has stopped, or the replacement of a second pod",
              () ->
                  statefulSet.pod(2).lastReadinessResponse().contains("markApplicationStarted")
                      || !second.isReady());
          users.awaitPurchases();

          statefulSet.setTemplate(good);
          statefulSet.awaitRollout();
        });

    assertThat(statefulSet.pods())
        .as("the pods that were never replaced")
        .startsWith(first, second);
  }

  @Test
  @Order(5)
  @Tag("share-operations")
  void a_front_end_pod_without_a_dns_name_joins_serves_requests_and_leaves() throws Exception {
    deploy(false);
    JsonNode variables = Manifests.parse(Guide.blockBelow("Front ends")).get(0);

    underLoad(
        "a front end comes and goes",
        NO_POD,
        () -> {
          Pod frontEnd =
              new Pod(cluster, FRONT_END_INDEX, statefulSet.template().withVariables(variables));
          users.addToService(frontEnd);
          statefulSet.await("a ready front end", frontEnd::isReady);
          users.awaitPurchases();
          frontEnd.delete();
          statefulSet.await("the front end's exit", frontEnd::isGone);
        });
  }

  @Test
  @Order(6)
  @Tag("share-operations")
  void the_tickets_survive_a_forced_recovery_of_the_quorum_and_a_restore() throws Exception {
    deploy(false);
    underLoad("no disturbance", NO_POD, () -> operator.follow("Upgrade Tidemark"));

    operator.follow("Recover the quorum");
    assertNothingIsLostOrRanTwice();

    operator.follow("Back up");
    operator.follow("Restore");
    assertNothingIsLostOrRanTwice();
  }

  @Test
  @Order(7)
  @Tag("share-pods")
  void the_service_scales_from_three_pods_to_five_and_back_and_up_again() throws Exception {
    deploy(false);

    underLoad(
        "scaling up",
        NO_POD,
        () -> {
          operator.follow("Scale up");
          awaitReplicasOnAllPods();
        });
    underLoad("scaling down", NO_POD, () -> operator.follow("Scale down"));
    assertThat(statefulSet.pods()).hasSize(3);
    underLoad(
        "scaling up again",
        NO_POD,
        () -> {
          operator.follow("Scale up again");
          awaitReplicasOnAllPods();
        });
  }

  private static void awaitReplicasOnAllPods() {
    assertThat(statefulSet.pods()).hasSize(5);
    Polling.await("replicas on the new pods", Polling.TIMEOUT)
        .pollInterval(Duration.ofSeconds(1))
        .until(
            () ->
                statefulSet.pod(3).metric("tidemark_replicas") > 0
                    && statefulSet.pod(4).metric("tidemark_replicas") > 0);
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

  private static Pod findController() {
    return Polling.until(
            "a pod whose metrics say that it is the controller",
            () ->
                statefulSet.pods().stream()
                    .filter(pod -> pod.metric("tidemark_controller_active") == 1)
                    .findAny(),
            Optional::isPresent)
        .orElseThrow();
  }

  private static void deployUnlessRunning() throws Exception {
    if (cluster == null) {
      deploy(false);
    }
  }

  /** Starts the example, or updates the running one, and waits until it has sold tickets. */
  private static void deploy(boolean withSidecars) throws Exception {
    if (cluster != null) {
      statefulSet.setTemplate(statefulSet.template().withSidecar(withSidecars));
      statefulSet.awaitRollout();
      return;
    }
    cluster = new Cluster(LOGS, new CpuLimit(Options.MILLICORES));
    JsonNode variables = cluster.manifests.container().required("env");
    PodTemplate template =
        new PodTemplate(Image.ofExample(cluster.directory), variables, withSidecars, 0);
    // With backups from the start, the guide's command that enables them restarts no pod.
    statefulSet =
        new StatefulSet(cluster, template.plusVariable("BACKUP_URL", cluster.backupStore));
    users = new Users(cluster, statefulSet);
    operator = new Operator(cluster, statefulSet);
    witnesses = new WitnessLog(cluster.witnessLog);
    statefulSet.awaitRollout();
    underLoad("the first requests", NO_POD, () -> {});
  }
}
