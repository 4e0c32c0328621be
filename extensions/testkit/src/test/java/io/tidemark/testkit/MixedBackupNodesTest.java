package io.tidemark.testkit;

import static io.tidemark.testkit.LocalCluster.IDS;
import static io.tidemark.testkit.NumberedRecords.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assertions.assertEquals;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.tidemark.client.BackupAdmin;
import io.tidemark.client.PartitionReader;
import io.tidemark.client.RestoreOptions;
import io.tidemark.cluster.Tidemark;
import io.tidemark.cluster.internal.node.Node;
import io.tidemark.internal.supervision.BackgroundFailures;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

/** Rolling deployments add the backup module to a cluster, forget it on one node, and remove it. */
@Tag("long")
@Tag("restores")
class MixedBackupNodesTest {
  private static final String DEPENDENCY = "dependency tidemark-backup";
  private static final Map<String, String> WITHOUT_MODULE = Map.of("tidemark.modules.backup", "");
  private static final int PARTITIONS = 3;
  private static final int RECORDS = 30;
  private static final Logger ROOT_LOGGER =
      (Logger) LoggerFactory.getLogger(Logger.ROOT_LOGGER_NAME);

  private final ListAppender<ILoggingEvent> log = new ListAppender<>();

  @TempDir private Path dir;

  /** The settings with which the next node starts. */
  private final Map<String, String> settings = new ConcurrentHashMap<>();

  private LocalCluster cluster;
  private NumberedRecords orders;

  @AfterEach
  void stop() {
    ROOT_LOGGER.detachAppender(log);
    cluster.close();
  }

  @Test
  void a_rolling_deployment_adds_backups_that_contain_the_earlier_records() {
    startWithOrders(WITHOUT_MODULE);

    redeploy(IDS, withModule());

    takeBackup();
    await(backups().restore(copyOfOrders(), progress -> {}));
    assertHasAllRecords("copy");
    awaitNoProblems();
  }

  @Test
  void a_node_without_the_module_is_reported_and_holds_up_a_restore_until_it_gets_the_module() {
    startWithOrders(withModule());
    takeBackup();
    int forgotten = otherNodesThan(controller()).get(0);

    redeploy(List.of(forgotten), WITHOUT_MODULE);

    awaitProblem(forgotten, "uploads nothing, because it lacks the " + DEPENDENCY);
    CompletionStage<?> restore = startBlockedRestore();

    redeploy(List.of(forgotten), withModule());

    await(restore);
    assertHasAllRecords("copy");
    awaitNoProblems();
  }

  @Test
  void a_backup_does_not_succeed_without_the_records_of_a_leader_that_lacks_the_module() {
    startWithOrders(withModule());
    takeBackup();
    int forgotten = otherNodesThan(controller()).get(0);
    redeploy(List.of(forgotten), WITHOUT_MODULE);
    cluster.awaitTopic(
        "orders", topic -> topic.partitions().stream().anyMatch(it -> it.leader() == forgotten));
    await(orders.write(RECORDS));

    assertThatThrownBy(() -> await(backups().take(progress -> {})))
        .hasMessageContaining("tidemark.backup.url");

    orders.assertAllStoredInOrder();
  }

  @Test
  void a_controller_without_the_module_rejects_backups_and_the_other_nodes_report_it() {
    startWithOrders(withModule());
    takeBackup();
    log.list = new CopyOnWriteArrayList<>();
    log.start();
    ROOT_LOGGER.addAppender(log);
    redeploy(IDS, WITHOUT_MODULE);
    List<Integer> others = otherNodesThan(controller());

    redeploy(others, withModule());

    assertThatThrownBy(() -> await(backups().take(progress -> {})))
        .hasMessageContaining(DEPENDENCY);
    others.forEach(node -> awaitProblem(node, "the controller has no tidemark.backup.url"));
    cluster.awaitAssert(
        () ->
            assertThat(log.list)
                .extracting(ILoggingEvent::getFormattedMessage)
                .anyMatch(line -> line.startsWith("Backups stop") && line.contains(DEPENDENCY))
                .anyMatch(line -> line.contains("backups do not work")));
    orders.assertAllStoredInOrder();
    await(cluster.client().admin().deleteTopic("orders"));
  }

  @Test
  void a_rollback_during_a_restore_is_reported_and_the_restore_continues_with_the_module() {
    startWithOrders(withModule());
    takeBackup();
    redeploy(otherNodesThan(controller()), WITHOUT_MODULE);
    startBlockedRestore();

    redeploy(List.of(controller()), WITHOUT_MODULE);

    awaitProblem(controller(), "cannot run a restore, because it lacks the " + DEPENDENCY);
    orders.assertAllStoredInOrder();

    redeploy(IDS, withModule());

    assertHasAllRecords("copy");
    awaitNoProblems();
  }

  @Test
  void after_a_rollback_a_restored_cluster_keeps_its_records_and_can_finish_the_restore() {
    startWithOrders(withModule());
    takeBackup();
    cluster.close();
    settings.put("tidemark.restore.from", store());
    cluster = new LocalCluster(dir.resolve("restored"), settings);
    assertHasAllRecords("orders");

    redeploy(IDS, WITHOUT_MODULE);

    cluster.awaitAssert(() -> assertThat(await(backups().status()).enabled()).isFalse());
    awaitNoProblems();
    assertThat(isPausedOnAnyNode()).isTrue();

    await(backups().finishRestore());

    cluster.awaitAssert(() -> assertThat(isPausedOnAnyNode()).isFalse());
    assertHasAllRecords("orders");
    await(cluster.records("orders", PARTITIONS).write(RECORDS));
    await(cluster.client().admin().deleteTopic("orders"));
  }

  private String store() {
    return dir.resolve("store").toString();
  }

  private Map<String, String> withModule() {
    return Map.of("tidemark.backup.url", store(), "tidemark.backup.interval", "1 day");
  }

  private void use(Map<String, String> release) {
    settings.clear();
    settings.put("tidemark.controller.leader-balance-interval", "1 s");
    settings.putAll(release);
  }

  private void startWithOrders(Map<String, String> release) {
    use(release);
    cluster = new LocalCluster(dir.resolve("original"), settings);
    orders = cluster.createTopic("orders", PARTITIONS);
    await(orders.write(RECORDS));
  }

  /** Restarts these nodes one after the other with the settings of another release. */
  private void redeploy(List<Integer> nodes, Map<String, String> release) {
    use(release);
    for (int node : nodes) {
      cluster.stop(node);
      await(Tidemark.get(cluster.start(node)).whenReady());
      cluster.awaitInSync("orders");
    }
  }

  private int controller() {
    return cluster.awaitCluster(it -> IDS.contains(it.controllerId())).controllerId();
  }

  private static List<Integer> otherNodesThan(int node) {
    return IDS.stream().filter(id -> id != node).toList();
  }

  private BackupAdmin backups() {
    return cluster.client().admin().backups();
  }

  /** Takes a backup, as soon as the nodes have found each other in the store. */
  private void takeBackup() {
    cluster.awaitAssert(
        () ->
            assertThatCode(() -> await(backups().take(progress -> {}))).doesNotThrowAnyException());
  }

  private RestoreOptions copyOfOrders() {
    return RestoreOptions.from(store()).topic("orders", "copy");
  }

  /**
   * Starts to restore a topic, and waits until both its client and the status name the dependency.
   */
  private CompletionStage<?> startBlockedRestore() {
    var step = new AtomicReference<>("");
    CompletionStage<?> restore = backups().restore(copyOfOrders(), it -> step.set(it.step()));
    cluster.awaitAssert(() -> assertThat(step.get()).contains(DEPENDENCY));
    awaitProblem(controller(), "cannot read a backup, because it lacks the " + DEPENDENCY);
    return restore;
  }

  private void assertHasAllRecords(String topic) {
    cluster.awaitInSync(topic);
    for (int partition = 0; partition < PARTITIONS; partition++) {
      PartitionReader reader = await(cluster.client().reader(topic, partition));
      assertEquals(RECORDS / PARTITIONS, await(reader.latest()));
      reader.stop();
    }
  }

  private boolean isPausedOnAnyNode() {
    return IDS.stream()
        .anyMatch(id -> Node.of(cluster.node(id)).broker().image().backups().pausesSideEffects());
  }

  private List<String> problemsOf(int node) {
    return BackgroundFailures.get(cluster.node(node)).current().stream()
        .map(BackgroundFailures.Failure::reason)
        .toList();
  }

  private void awaitProblem(int node, String text) {
    cluster.awaitAssert(() -> assertThat(problemsOf(node)).anyMatch(it -> it.contains(text)));
  }

  private void awaitNoProblems() {
    cluster.awaitAssert(() -> IDS.forEach(node -> assertThat(problemsOf(node)).isEmpty()));
  }
}
