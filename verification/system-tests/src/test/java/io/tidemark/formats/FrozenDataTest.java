package io.tidemark.formats;

import static io.tidemark.formats.FrozenSample.BACKUP;
import static io.tidemark.formats.FrozenSample.DIRECTORY;
import static io.tidemark.formats.SampleApplication.result;
import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.ConfigUtil;
import io.tidemark.cluster.internal.FreePorts;
import io.tidemark.formats.SampleApplication.Diary;
import io.tidemark.internal.cli.CommandResult;
import io.tidemark.management.TidemarkManagement;
import io.tidemark.testkit.TidemarkTestKit;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Opens, reads, writes to and restores the data that released builds have stored.
 *
 * <p>The jars of commit 5d75d676c wrote {@code directory-12.zip} and {@code backup-9.zip}, in a
 * cluster of three nodes with fast failover. Node 3 crashed and came back, so the metadata has a
 * failover and several leader epochs, as well as snapshots. After the last backup, node 1 shut down
 * gracefully and left its checkpoints. One more record was written, and then nodes 2 and 3 were
 * killed, with entries in their write-ahead files. {@link SampleLogs} and {@link SampleStates} say
 * what the cluster stored. In addition, nodes 1 and 2 have a persistent actor in the local journal.
 */
@Tag("long")
@Tag("formats")
@Timeout(600)
class FrozenDataTest {
  /** The samples grow old, and their group offsets must not expire. */
  private static final String SETTINGS =
      """
      include required(classpath("tidemark-journal.conf"))
      include required(classpath("tidemark-failover.conf"))
      akka.management.http { hostname = "127.0.0.1", port = 0, route-providers-read-only = off }
      tidemark.replication.flush = each-commit
      tidemark.replication.retention-check-interval = 200 ms
      tidemark.groups.offsets-retention = 36500 d
      """;

  private static final String ROLLBACK =
      "the format versions that this build has written before the feature level was raised."
          + " The build that wrote the sample must be able to read them after a rollback";

  private final Map<Integer, SampleStates> applications = new ConcurrentHashMap<>();
  private final List<Integer> kafkaPorts = FreePorts.find(3);

  @TempDir Path folder;

  @ParameterizedTest
  @MethodSource("io.tidemark.formats.FormatVersionsTest#directoryVersions")
  void three_nodes_continue_with_the_directories_of_a_released_build(int version) throws Exception {
    Path directories = DIRECTORY.unpack(version, folder);

    try (TidemarkTestKit cluster =
        configure(TidemarkTestKit.threeNodes(), directories, "").start()) {
      checkAndExtendData(cluster, List.of("b", "c", "d", "after the backup"));
      new SampleLogs(cluster, kafkaPorts.getFirst()).checkBrokerSetting();
      for (int id : List.of(1, 2)) {
        assertThat(Diary.appendLocal(cluster.node(id), "local", "h")).isEqualTo("abcdefgh");
      }
      new SampleLogs(cluster, kafkaPorts.getFirst()).checkRetention(directories);
    }

    assertThat(DIRECTORY.versionsIn(directories)).as(ROLLBACK).containsOnly(version);
  }

  @ParameterizedTest
  @MethodSource("io.tidemark.formats.FormatVersionsTest#backupVersions")
  void a_new_cluster_restores_the_backup_of_a_released_build_and_backs_up_to_the_same_store(
      int version) throws Exception {
    Path store = BACKUP.unpack(version, folder);
    Path directories = folder.resolve("restored");
    String settings = setting("restore.from", store) + setting("backup.url", store);

    try (TidemarkTestKit cluster =
        configure(TidemarkTestKit.singleNode(), directories, settings).start()) {
      String address = "127.0.0.1:" + result(TidemarkManagement.start(cluster.node(1))).port();
      assertSucceeds("backup", "verify", "--from", store.toString(), "--at", address);
      assertSucceeds("restore", "--finish", "--at", address);
      checkAndExtendData(cluster, List.of("b", "c", "d"));
      assertSucceeds("backup", "--at", address);
      assertSucceeds("backup", "verify", "--at", address);
    }

    assertThat(BACKUP.versionsIn(store)).as(ROLLBACK).containsOnly(version);
    // A node with a replaced disk creates a directory during a rolling upgrade, too.
    if (version == BACKUP.firstReleasedVersion) {
      assertThat(DIRECTORY.versionsIn(directories))
          .as(ROLLBACK)
          .containsOnly(DIRECTORY.firstReleasedVersion);
    }
  }

  private void checkAndExtendData(TidemarkTestKit cluster, List<String> orders) throws Exception {
    applications.get(1).checkAndExtend();
    new SampleLogs(cluster, kafkaPorts.getFirst()).checkAndExtend(orders);
  }

  private TidemarkTestKit configure(TidemarkTestKit cluster, Path directories, String settings) {
    return cluster
        .withSettings(SETTINGS + settings)
        .withSettings(
            id ->
                setting("storage.directory", directories.resolve("node-" + id))
                    + setting("kafka.port", kafkaPorts.get(id - 1)))
        .onStart((id, node) -> applications.put(id, new SampleStates(node)));
  }

  private static String setting(String name, Object value) {
    return "tidemark." + name + " = " + ConfigUtil.quoteString(value.toString()) + "\n";
  }

  private static void assertSucceeds(String... command) {
    CommandResult result = CommandResult.of(command);
    assertThat(result.exitCode()).as("%s: %s", List.of(command), result).isZero();
  }
}
