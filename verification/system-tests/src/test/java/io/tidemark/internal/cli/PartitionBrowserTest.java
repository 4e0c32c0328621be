package io.tidemark.internal.cli;

import static io.tidemark.internal.cli.local.BlockingRequests.await;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.openqa.selenium.Keys.ENTER;

import io.tidemark.client.NewTopic;
import io.tidemark.client.Producer;
import io.tidemark.client.ProducerRecord;
import io.tidemark.client.ProducerSettings;
import io.tidemark.common.Acks;
import io.tidemark.processes.Polling;
import io.tidemark.serialization.Serializer;
import io.tidemark.testkit.TidemarkProcesses;
import java.io.InputStream;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Watches a truncation on the page of a partition, and leaves screenshots in {@code target}. Only
 * the link between nodes 1 and 2 is cut, so that the dashboard of node 3 can show all three logs.
 */
@Tag("long")
@Tag("dashboard")
class PartitionBrowserTest {
  private static final String TOPIC = "payments";
  private static final String TRUNCATION =
      "Node %s truncated offsets 1009 to 1010 of partition 0 of topic 'payments' to follow node 2 in leader epoch 2, because its log diverged from the leader's in epoch 1";

  /** The long timeouts keep the lagging follower in the ISR while the test looks at it. */
  @RegisterExtension
  final TidemarkProcesses nodes =
      TidemarkProcesses.threeNodes(ShopNode.class)
          .withManagement()
          .withSettings(
              """
          tidemark.replication { slow-follower-time-max = 1h, replica-lag-time-max = 1h }
          tidemark.controller { session-timeout = 5m, leader-balance-interval = 1h }
          akka.cluster.failure-detector.acceptable-heartbeat-pause = 5m
          """)
          .withJvmOptions("-Xmx256m", "-XX:+UseSerialGC");

  @Test
  void the_dashboard_and_the_cli_show_each_replicas_log_before_and_after_a_truncation()
      throws Exception {
    String server = managementAddress(3);
    await(nodes.client().admin().createTopic(NewTopic.assigned(TOPIC, List.of(List.of(2, 1, 3)))));
    send(600, Acks.ALL);
    await(nodes.client().admin().reassignPartition(TOPIC, 0, List.of(1, 2, 3)));
    await(nodes.client().admin().electPreferredLeader(TOPIC, 0));
    try (Chromium page = new Chromium()) {
      page.open("http://" + server + "/tidemark/");
      page.type("#table a", ENTER);
      page.await("#title", "Node 1 leads in epoch 1");
      send(409, Acks.ALL);
      awaitLog(page, 2, "high watermark 1,009");

      nodes.disconnect(1, 2);
      send(2, Acks.LEADER);
      awaitLog(page, 1, "log end 1,011");
      awaitLog(page, 3, "log end 1,011");
      page.await(".lag", "Node 2\t2\t");
      page.await(".lag", " s");
      page.await(".lag", "Node 3\t0\t0 ms");
      assertThat(print(server)).contains("[e1]  (e1)  (e1)  1009", "node 2: 2 records");
      takeScreenshots(page, "before");
      awaitMetric(1, "tidemark_follower_lag_time_max_seconds", 1);

      nodes.kill(1);
      page.await(".details", TRUNCATION.formatted(3));
      awaitLog(page, 1, "does not answer");
      nodes.heal();
      send(3, Acks.ALL);
      nodes.restart(1);
      page.await(".details", TRUNCATION.formatted(1));
      page.await("h1", "in sync on 3 nodes");
      nodes.ids().forEach(node -> awaitLog(page, node, "high watermark 1,012"));
      assertThat(print(server)).contains("[e1]  [e2]  [e2]  [e2]  1012", TRUNCATION.formatted(1));
      takeScreenshots(page, "after");

      awaitMetric(3, "tidemark_truncated_records_total", 2);
      nodes.awaitLog(1, TRUNCATION.formatted(1));
      page.type("nav [href='#partitions']", ENTER);
      page.await("#events", TRUNCATION.formatted(1));
      assertThat(page.errors()).isEmpty();
    }
  }

  private void send(int records, Acks acks) throws Exception {
    var producer =
        Producer.create(
            ProducerSettings.create(nodes.client(), Serializer.string(), Serializer.string())
                .withAcks(acks));
    for (int i = 0; i < records; i++) {
      producer.send(new ProducerRecord<>(TOPIC, "key", "value"));
    }
    await(producer.close());
  }

  private String managementAddress(int node) {
    return "127.0.0.1:" + nodes.port(node, "akka.management.http.port");
  }

  private void awaitMetric(int node, String name, double atLeast) {
    URI metrics = URI.create("http://" + managementAddress(node) + "/metrics");
    Polling.await(name + " to reach " + atLeast, Duration.ofMinutes(1))
        .until(
            () -> {
              try (InputStream in = metrics.toURL().openStream()) {
                return new String(in.readAllBytes(), UTF_8)
                    .lines()
                    .filter(line -> line.startsWith(name + " "))
                    .anyMatch(line -> Double.parseDouble(line.substring(name.length())) >= atLeast);
              }
            });
  }

  private static String print(String server) {
    CommandResult result = CommandResult.of("partition", TOPIC, "0", "--at", server);
    assertThat(result.exitCode()).as(result.error()).isZero();
    System.out.println(result.output());
    return result.output();
  }

  private static void awaitLog(Chromium page, int node, String text) {
    Polling.untilContains(
        () -> page.evaluate("document.querySelector('.log.node-" + node + "').textContent"), text);
  }

  private static void takeScreenshots(Chromium page, String moment) throws Exception {
    page.screen(390, 1400, "light");
    awaitCells(page, 6);
    assertThat(page.evaluate("document.documentElement.scrollWidth <= innerWidth"))
        .isEqualTo("true");
    page.screenshot("dashboard-partition-" + moment + "-phone");
    for (String scheme : List.of("light", "dark")) {
      page.screen(1280, 1200, scheme);
      awaitCells(page, 12);
      page.screen(1280, Integer.parseInt(page.evaluate("document.body.offsetHeight + 8")), scheme);
      page.screenshot("dashboard-partition-" + moment + "-" + scheme);
    }
  }

  /** The number of offsets adapts to the width of the screen at the next refresh. */
  private static void awaitCells(Chromium page, int count) {
    Polling.untilContains(
        () ->
            page.evaluate("document.querySelectorAll('.node-1 .tail .epoch').length === " + count),
        "true");
  }
}
