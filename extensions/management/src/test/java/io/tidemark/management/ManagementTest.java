package io.tidemark.management;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;

import akka.actor.typed.javadsl.Adapter;
import akka.management.javadsl.AkkaManagement;
import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import io.tidemark.client.Producer;
import io.tidemark.client.ProducerRecord;
import io.tidemark.client.ProducerSettings;
import io.tidemark.client.TopicPartition;
import io.tidemark.cluster.Tidemark;
import io.tidemark.cluster.internal.FreePorts;
import io.tidemark.internal.supervision.BackgroundFailures;
import io.tidemark.internal.version.BuildVersion;
import io.tidemark.jvm.ProjectTree;
import io.tidemark.machines.Command;
import io.tidemark.machines.MachineType;
import io.tidemark.machines.Machines;
import io.tidemark.management.internal.HealthRouteProvider;
import io.tidemark.serialization.Serializer;
import io.tidemark.testkit.TidemarkTestKit;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.slf4j.LoggerFactory;

/** Metrics and health of three nodes while one of them is down. */
class ManagementTest {
  private static final int HTTP = FreePorts.find(1).get(0);
  private static final Pattern NAME = Pattern.compile("\\btidemark_[a-z_]+");

  record TurnOn() implements Command<Boolean, Boolean> {}

  private static final MachineType<TurnOn, Boolean> SWITCHES =
      MachineType.<TurnOn, Boolean>of("switch", false)
          .onCommand(TurnOn.class, (on, turn, effect) -> effect.persist(turn).thenReply(now -> now))
          .onEvent(TurnOn.class, (on, turn) -> true)
          .withPartitions(1);

  @RegisterExtension
  private static final TidemarkTestKit TIDEMARK =
      TidemarkTestKit.threeNodes()
          .withNetworkFaults()
          .withSettings(
              """
              akka.management.http { hostname = "127.0.0.1", port = %s }
              # By default, a health check fails if a busy host delays it by one second.
              akka.management.health-checks.check-timeout = 60 s
              akka.management.health-checks.readiness-checks.application = "%s"
              tidemark.management.password = "a password for the dashboard"
              """
                  .formatted(HTTP, ApplicationCheck.class.getName()));

  private final List<PrometheusMeterRegistry> registries = new ArrayList<>();

  /** The sum over the nodes, by name and labels, as Prometheus builds it. */
  private Map<String, Double> scrape() {
    Map<String, Double> sums = new TreeMap<>();
    for (PrometheusMeterRegistry registry : registries) {
      registry
          .scrape()
          .lines()
          .filter(line -> !line.startsWith("#"))
          .forEach(
              line -> {
                int space = line.lastIndexOf(' ');
                sums.merge(
                    line.substring(0, space),
                    Double.valueOf(line.substring(space + 1)),
                    Double::sum);
              });
    }
    return sums;
  }

  private Map<String, Double> await(Predicate<Map<String, Double>> condition) {
    return polling().until(() -> scrape(), condition);
  }

  /**
   * Waits for a scrape that passes all assertions. A scrape reads one meter after another, so it
   * can show a change in some meters and not yet in others.
   */
  private void awaitAsserted(Consumer<Map<String, Double>> assertions) {
    polling().untilAsserted(() -> assertions.accept(scrape()));
  }

  private static ConditionFactory polling() {
    return Awaitility.await()
        .pollInSameThread()
        .dontCatchUncaughtExceptions()
        .pollDelay(Duration.ZERO)
        .pollInterval(Duration.ofMillis(50))
        .atMost(Duration.ofMinutes(1));
  }

  @Test
  @Tag("long")
  void metrics_summed_over_all_nodes_reflect_the_cluster_before_during_and_after_a_node_crash()
      throws Exception {
    for (int id = 1; id <= 3; id++) {
      bind(id);
    }
    TIDEMARK.createTopic("orders", 6);
    write();

    awaitAsserted(
        healthy -> {
          assertEquals(6, healthy.get("tidemark_partitions"));
          assertEquals(6, healthy.get("tidemark_leaders"));
          assertEquals(1, healthy.get("tidemark_controller_active"));
          assertEquals(3, healthy.get("tidemark_brokers"));
          double levels = 3 * BuildVersion.CURRENT.maxLevel();
          assertEquals(
              levels,
              healthy.get(
                  "tidemark_feature_level_supported{version=\"%s\"}"
                      .formatted(BuildVersion.CURRENT.version())));
          assertEquals(levels, healthy.get("tidemark_feature_level"));
          assertEquals(3, healthy.get("tidemark_ready"));
          assertEquals(18, healthy.get("tidemark_replicas"));
          assertEquals(0, healthy.get("tidemark_partitions_under_replicated"));
          assertThat(healthy.get("tidemark_requests_seconds_count{request=\"Produce\"}"))
              .isNotNaN()
              .isGreaterThan(0);
          assertThat(healthy.get("tidemark_request_records_bytes_total{request=\"Produce\"}"))
              .isNotNaN()
              .isGreaterThan(0);
          assertEquals(
              healthy.get("tidemark_requests_seconds_count{request=\"Produce\"}"),
              healthy.get(
                  "tidemark_request_duration_seconds_bucket{request=\"Produce\",le=\"+Inf\"}"));
          assertThat(healthy.get("tidemark_disk_free_bytes")).isNotNaN().isGreaterThan(0);
        });

    int killed = Tidemark.get(TIDEMARK.node(1)).isController() ? 2 : 1;
    registries.remove(killed - 1);
    TIDEMARK.kill(killed);

    awaitAsserted(
        degraded -> {
          assertEquals(6, degraded.get("tidemark_partitions_under_replicated"));
          assertEquals(1, degraded.get("tidemark_brokers_fenced"));
          assertEquals(0, degraded.get("tidemark_partitions_offline"));
          assertThat(degraded.get("tidemark_isr_shrinks_total"))
              .isNotNaN()
              .isGreaterThanOrEqualTo(6);
          assertThat(degraded.get("tidemark_leader_elections_total")).isNotNaN().isGreaterThan(0);
          assertEquals(0, degraded.get("tidemark_leader_elections_unclean_total"));
        });
    TIDEMARK.restart(killed);
    await(it -> it.get("tidemark_partitions_under_replicated") == 0);
    bind(killed);

    TIDEMARK
        .client()
        .admin()
        .setGroupOffsets("billing", Map.of(new TopicPartition("orders", 0), 5L))
        .toCompletableFuture()
        .join();
    await(it -> it.getOrDefault("tidemark_group_lag{group=\"billing\"}", 0.0) == 15);

    for (int id = 1; id <= 3; id++) {
      Machines.get(TIDEMARK.node(id)).init(SWITCHES);
    }
    Machines.get(TIDEMARK.node(1)).init(SWITCHES).refFor("hall").ask(new TurnOn());
    BackgroundFailures.get(TIDEMARK.node(2)).report("Job 'report'", "no database");
    await(
        it ->
            it.get("tidemark_machines") == 1
                && it.get("tidemark_problems{kind=\"BACKGROUND_TASK_FAILED\",severity=\"warning\"}")
                    == 3
                && it.get("tidemark_machines_in_memory") == 3
                && it.get("tidemark_machines_commands_total") >= 1);
  }

  private void bind(int id) {
    PrometheusMeterRegistry registry = new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
    new TidemarkMetrics(Tidemark.get(TIDEMARK.node(id))).bindTo(registry);
    registries.add(registry);
  }

  /** Metrics that the alerts, the dashboard or the documentation use, and no node has. */
  private static Set<String> unknownNames(Set<String> series) throws IOException {
    Set<String> unknown = new TreeSet<>();
    for (String file :
        List.of(
            "distribution/prometheus/alerts.yml",
            "distribution/grafana/tidemark.json",
            "docs/monitoring.md")) {
      Matcher names = NAME.matcher(ProjectTree.read(file));
      while (names.find()) {
        unknown.add(names.group());
      }
    }
    assertThat(unknown.size()).as(unknown::toString).isGreaterThan(20);
    series.forEach(each -> unknown.remove(each.replaceFirst("\\{.*", "")));
    return unknown;
  }

  private static void write() {
    Producer<String, String> orders =
        Producer.create(
            ProducerSettings.create(TIDEMARK.client(), Serializer.string(), Serializer.string()));
    for (int i = 0; i < 20; i++) {
      orders.send(new ProducerRecord<>("orders", 0, "" + i, "tea")).toCompletableFuture().join();
    }
  }

  @Test
  @Tag("long")
  void a_failing_readiness_probe_returns_the_reason_without_logging_it_for_every_request()
      throws Exception {
    awaitStatus("ready", 200);
    ListAppender<ILoggingEvent> log = new ListAppender<>();
    log.list = new CopyOnWriteArrayList<>();
    log.start();
    Logger logger = (Logger) LoggerFactory.getLogger(HealthRouteProvider.class);
    logger.setLevel(Level.INFO);
    logger.addAppender(log);

    TIDEMARK.isolate(3);
    try {
      awaitStatus("ready", 500);
      for (int probe = 0; probe < 10; probe++) {
        assertThat(get("ready").body()).matches("Node 3 is not ready: it waits for .*controller.*");
      }
      assertEquals(200, get("alive").statusCode());
      // The reason changes when the node gives up on the last controller.
      assertThat(log.list).hasSizeBetween(1, 3);
      assertThat(log.list.get(0).getFormattedMessage()).startsWith("/ready fails. Node 3 is not");
    } finally {
      logger.detachAppender(log);
      TIDEMARK.heal();
    }
    awaitStatus("ready", 200);
  }

  @Test
  void a_failing_readiness_check_of_the_application_fails_the_readiness_probe() throws Exception {
    awaitStatus("ready", 200);
    ApplicationCheck.passes = false;
    try {
      assertEquals(500, get("ready").statusCode());
    } finally {
      ApplicationCheck.passes = true;
    }
  }

  @Test
  void a_port_that_akka_management_has_opened_serves_only_the_health_checks() throws Exception {
    closeManagementPort();
    AkkaManagement unlimited = AkkaManagement.get(Adapter.toClassic(TIDEMARK.node(3)));
    unlimited.start().toCompletableFuture().join();
    try {
      awaitStatus("ready", 200);
      for (String path : List.of("metrics", "tidemark", "tidemark/", "tidemark/api/status")) {
        assertEquals(400, get(path).statusCode(), path);
        assertThat(get(path).body()).contains("Call TidemarkManagement.start(system)");
      }
      assertEquals(404, get("another-path").statusCode());
    } finally {
      unlimited.stop().toCompletableFuture().join();
    }
  }

  @Test
  void the_management_port_serves_metrics_without_the_password_of_the_dashboard() throws Exception {
    assertThat(get("metrics").body()).contains("\ntidemark_controller_active ");
    assertEquals(401, get("tidemark/api/status").statusCode());
  }

  public static final class ApplicationCheck implements Supplier<CompletionStage<Boolean>> {
    private static volatile boolean passes = true;

    @Override
    public CompletionStage<Boolean> get() {
      return CompletableFuture.completedFuture(passes);
    }
  }

  private TidemarkManagement management;

  @BeforeEach
  void openManagementPort() {
    management = TidemarkManagement.start(TIDEMARK.node(3)).toCompletableFuture().join();
    Tidemark.get(TIDEMARK.node(3)).markApplicationStarted();
  }

  @AfterEach
  void closeManagementPort() {
    management.stop().toCompletableFuture().join();
  }

  private static void awaitStatus(String path, int status) {
    polling()
        .alias(path + " answers " + status)
        .until(() -> get(path).statusCode(), it -> it == status);
  }

  private static HttpResponse<String> get(String path) throws IOException, InterruptedException {
    URI uri = URI.create("http://127.0.0.1:%s/%s".formatted(HTTP, path));
    return HttpClient.newHttpClient()
        .send(HttpRequest.newBuilder(uri).build(), HttpResponse.BodyHandlers.ofString());
  }
}
