package io.tidemark.entities;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidemark.testkit.internal.processes.NodeProcesses;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/** Rolling deployments in a cluster of four processes, whose member 4 never gets Tidemark. */
@Tag("long")
@Tag("fast-failover")
class RollingFailoverTest {
  private static final String PLAIN = "";
  private static final String TIDEMARK =
      """
      include required(classpath("tidemark-node.conf"))
      include required(classpath("tidemark-journal.conf"))
      """;
  private static final String FAILOVER =
      TIDEMARK + "include required(classpath(\"tidemark-failover.conf\"))\n";
  private static final Duration STABLE_AFTER = Duration.ofSeconds(7);

  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  Path dir;

  private NodeProcesses nodes;

  @Test
  @Timeout(900)
  void
      no_entity_runs_twice_during_rolling_deployments_that_add_tidemark_and_enable_and_disable_fast_failover()
          throws Exception {
    System.out.println("The members' logs are in " + dir);
    Files.writeString(
        dir.resolve("logback.xml"),
        """
        <configuration>
          <appender name="out" class="ch.qos.logback.core.ConsoleAppender">
            <encoder><pattern>%relative %level %msg%n</pattern></encoder>
          </appender>
          <root level="INFO"><appender-ref ref="out"/></root>
        </configuration>
        """);
    nodes = new NodeProcesses(dir, 4, new NodeProcesses.Launch(RollingMember.class, this::options));
    try {
      start(4, PLAIN, 4);
      for (int id = 1; id <= 3; id++) {
        start(id, PLAIN, 4);
      }
      roll(TIDEMARK);
      roll(FAILOVER);
      assertThat(log(1)).contains("Fast failover is inactive");

      // The plain member is the oldest. It has no lease, so its successor must wait for the margin.
      nodes.kill(4);
      await(
          "the resolver removes member 4",
          () -> logs().contains("removing unreachable node [" + address(4)));
      long removedAt = System.nanoTime();
      Path singleton = RollingMember.receipt(dir, 0, 1);
      Files.delete(singleton);
      await("the singleton moves", () -> Files.exists(singleton));
      assertThat(Duration.ofNanos(System.nanoTime() - removedAt))
          .isGreaterThan(STABLE_AFTER.dividedBy(2));
      assertThat(logs()).contains("SBR took decision");
      awaitAllEntities(1);

      for (int id : List.of(1, 2, 3)) {
        await("fast failover begins", () -> log(id).contains("Fast failover is active"));
      }
      nodes.kill(1);
      awaitAllEntities(2);
      assertThat(logs()).contains("from the cluster: its lease is no longer valid");
      start(1, FAILOVER, 2);

      start(4, PLAIN, 2);
      rollFailoverOut();
    } finally {
      nodes.killAllAndClose();
    }
  }

  private List<String> options(int id) {
    return List.of(
        "-Xmx256m",
        "-XX:TieredStopAtLevel=1",
        "-XX:+UseSerialGC",
        "-Dlogback.configurationFile=" + dir.resolve("logback.xml"),
        "-Dconfig.file=" + dir.resolve(id + ".conf"),
        "-Dtidemark.storage.directory=" + nodes.dataDirectoryOf(id));
  }

  /** Each member joins through its neighbour, so Akka compares old and new settings both ways. */
  private void roll(String includes) throws Exception {
    for (int id = 1; id <= 3; id++) {
      restart(id, includes);
    }
    awaitAllEntities(4);
  }

  /**
   * The singletons move from member 2 to member 3, and then to member 4. Until member 2's removal
   * margin has passed, member 4 would ask member 2 for that handover, whose new process would
   * confirm it while the singletons still run on member 3. That fault is in Akka's singleton
   * manager, on a member without Tidemark, so the deployment has to wait for the margin.
   */
  private void rollFailoverOut() throws Exception {
    restart(1, TIDEMARK);
    restart(2, TIDEMARK);
    await("the removal margin passes", () -> log(4).contains("Member removed [" + address(2)));
    restart(3, TIDEMARK);
    awaitAllEntities(4);
  }

  private void restart(int id, String includes) throws Exception {
    nodes.stop(id);
    start(id, includes, id % 3 + 1);
  }

  private void start(int id, String includes, int seed) throws Exception {
    // The long timeouts keep a busy host from looking like a fault.
    String settings =
        """
        akka.actor.provider = cluster
        akka.logger-startup-timeout = 60 s
        akka.remote.artery { canonical { hostname = "127.0.0.1", port = %s }, bind.bind-timeout = 30 s }
        akka.cluster {
          seed-nodes = ["%s"]
          downing-provider-class = akka.cluster.sbr.SplitBrainResolverProvider
          split-brain-resolver.stable-after = %s s
          failure-detector.acceptable-heartbeat-pause = 6 s
          gossip-interval = 200 ms
          leader-actions-interval = 200 ms
          sharding.rebalance-interval = 1 s
        }
        tidemark.broker.id = %s
        tidemark.controller.voters = ["%s"]
        """
            .formatted(
                nodes.arteryPortOf(id),
                address(seed),
                STABLE_AFTER.toSeconds(),
                id,
                String.join("\", \"", nodes.remotingAddresses().subList(0, 3)));
    Files.writeString(dir.resolve(id + ".conf"), includes + settings + Counters.LONG_TIMEOUTS);
    if (Files.exists(nodes.logFileOf(id))) {
      Files.move(nodes.logFileOf(id), nodes.directoryOf(id).resolve(System.nanoTime() + ".log"));
    }
    nodes.start(id, List.of(dir.toString(), String.valueOf(id)));
    await("member " + id + " joins", () -> id == seed || log(id).contains("Welcome from"));
    awaitAllEntities(id);
  }

  private void awaitAllEntities(int sender) throws IOException {
    List<Path> receipts = new ArrayList<>();
    for (int entity = 0; entity < RollingMember.ENTITIES; entity++) {
      receipts.add(RollingMember.receipt(dir, entity, sender));
      Files.deleteIfExists(receipts.get(entity));
    }
    await(
        "member " + sender + " reaches all entities",
        () -> receipts.stream().allMatch(Files::exists));
    assertThat(dir.resolve("twice")).doesNotExist();
  }

  private void await(String what, Callable<Boolean> condition) {
    Counters.polling()
        .alias(what)
        .pollInterval(Duration.ofMillis(200))
        .atMost(Duration.ofMinutes(2))
        .failFast("a member has exited", () -> nodes.exitedNode().isPresent())
        .until(condition);
  }

  private String address(int id) {
    return "akka://shop@" + nodes.remotingAddresses().get(id - 1);
  }

  private String log(int id) throws IOException {
    return Files.readString(nodes.logFileOf(id));
  }

  private String logs() throws IOException {
    return log(1) + log(2) + log(3);
  }
}
