package io.tidemark.internal.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import io.tidemark.internal.metadata.MetadataRecordCodec;
import io.tidemark.internal.protocol.metadata.MetadataRecord;
import io.tidemark.internal.protocol.metadata.SettingsOwner;
import io.tidemark.jvm.Seeds;
import io.tidemark.processes.ForkedJava;
import java.io.File;
import java.io.IOException;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Upgrades a cluster between the two {@link UpgradeBuilds}. {@code .ci/upgrade} does the same from
 * the last release to the unchanged sources.
 */
@Tag("long")
@Tag("feature-levels")
class UpgradeTest {
  /** A record that only the newer build knows. */
  private static final MetadataRecord OF_LATEST_LEVEL =
      new MetadataRecord.SettingsChanged(SettingsOwner.ALL_BROKERS, Map.of());

  private static final List<String> LOADS =
      List.of("native", "groups", "transactions", "machines", "entities");
  private static String older;
  private static String newer;

  @BeforeAll
  static void compileBothBuilds(@TempDir Path dir) throws IOException, InterruptedException {
    List<String> java = ForkedJava.production();
    String classPath = java.get(java.indexOf("-cp") + 1);
    older = UpgradeBuilds.compileOlder(dir.resolve("older"), classPath);
    newer = UpgradeBuilds.compileNewer(dir.resolve("newer"), classPath);
  }

  @Test
  void the_older_build_cannot_decode_a_metadata_record_of_the_latest_feature_level()
      throws Exception {
    List<URL> urls = new ArrayList<>();
    for (String entry : older.split(File.pathSeparator)) {
      urls.add(Path.of(entry).toUri().toURL());
    }
    try (var loader =
        new URLClassLoader(urls.toArray(URL[]::new), ClassLoader.getPlatformClassLoader())) {
      Method decode =
          loader.loadClass(MetadataRecordCodec.class.getName()).getMethod("decode", byte[].class);
      Object bytes = MetadataRecordCodec.encode(OF_LATEST_LEVEL);

      Throwable failure =
          assertThrows(InvocationTargetException.class, () -> decode.invoke(null, bytes))
              .getCause();

      assertTrue(
          failure.getMessage().contains("metadata record of unknown kind"), failure::toString);
    }
  }

  @Test
  void a_rolling_upgrade_and_rollback_under_load_fail_no_request_and_lose_no_write(
      @TempDir Path dir) throws Exception {
    // Upgraded nodes get the class path of the chaos command.
    List<String> java = ForkedJava.production();
    java.set(java.indexOf("-cp") + 1, newer);
    CommandLineProcess chaos =
        new CommandLineProcess(
            dir,
            java,
            List.of(
                "chaos",
                "--upgrade-from=" + older,
                "--loads=" + String.join(",", LOADS),
                "--recovery=180",
                "--seed=" + Seeds.ofThisRun(),
                "--output=" + dir.resolve("output"),
                "--json",
                "--node-option=-Xms64m",
                "--node-option=-XX:+UseSerialGC",
                // Neither build can use the class archive, and each node starts four times.
                "--node-option=-XX:+UnlockDiagnosticVMOptions",
                "--node-option=-XX:-BytecodeVerificationRemote",
                // A busy machine may stop a healthy node for seconds.
                "--node-option=-Dtidemark.controller.session-timeout=10s",
                "--node-option=-Dakka.coordinated-shutdown.phases.cluster-sharding-shutdown-region.timeout=30s",
                "--node-option=-Dakka.coordinated-shutdown.phases.cluster-exiting.timeout=30s"));

    List<String> steps =
        List.of(
            "the older build runs at feature level " + UpgradeBuilds.OLDER_LEVEL,
            "the controller runs the older build",
            "runs Tidemark " + UpgradeBuilds.OLDER_VERSION,
            "node 1 changes to the older build",
            "node 2 changes to the older build",
            "node 3 changes to the older build",
            "needs feature level " + UpgradeBuilds.NEWER_LEVEL,
            "the feature level is " + UpgradeBuilds.NEWER_LEVEL,
            "refused: tidemark node: Tidemark " + UpgradeBuilds.OLDER_VERSION);

    assertEquals(
        0,
        chaos.awaitExitWhileItReports(),
        () -> chaos.output() + errorsOfNodes(dir.resolve("output")) + chaos.error());
    System.out.println(chaos.error() + chaos.output());
    steps.forEach(
        step ->
            assertTrue(chaos.error().contains(step), () -> step + " is not in " + chaos.error()));
    JsonNode found = chaos.json();
    for (String figure : List.of("lost", "duplicates", "failedRequests", "nodesEnded")) {
      assertEquals(0, found.get(figure).intValue(), found::toString);
    }
    LOADS.forEach(
        it ->
            assertThat(found.get(it + "Operations").intValue())
                .as(found::toString)
                .isGreaterThan(0));
    chaos.assertNothingLeft();
  }

  /** Their logs are deleted with the test's directory. */
  private static String errorsOfNodes(Path output) {
    try (Stream<Path> files = Files.list(output)) {
      List<String> errors = new ArrayList<>();
      for (Path log : files.filter(it -> it.toString().endsWith(".log")).toList()) {
        Files.readAllLines(log).stream()
            .filter(it -> it.contains("ERROR"))
            .limit(10)
            .forEach(it -> errors.add(log.getFileName() + ": " + it + "\n"));
      }
      return String.join("", errors);
    } catch (IOException e) {
      return "the nodes' logs cannot be read: " + e;
    }
  }
}
