package io.tidemark.management;

import static io.tidemark.testkit.internal.nodes.InProcessNodes.await;
import static org.assertj.core.api.Assertions.assertThat;

import akka.stream.RestartSettings;
import akka.stream.javadsl.Sink;
import com.fasterxml.jackson.databind.JsonNode;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tidemark.client.Consumer;
import io.tidemark.client.ConsumerSettings;
import io.tidemark.client.GroupDescription;
import io.tidemark.client.Producer;
import io.tidemark.client.ProducerRecord;
import io.tidemark.client.ProducerSettings;
import io.tidemark.client.Subscriptions;
import io.tidemark.client.TopicPartition;
import io.tidemark.cluster.Tidemark;
import io.tidemark.serialization.Deserializer;
import io.tidemark.serialization.Serializer;
import io.tidemark.testkit.TidemarkTestKit;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * The admin API, the metrics and each node's HTTP API give the same lag. Each group reads a topic
 * of its own name, which has 20 records.
 */
@Tag("long")
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class GroupLagTest {
  @RegisterExtension
  private static final TidemarkTestKit TIDEMARK =
      TidemarkTestKit.threeNodes().withSettings("tidemark.management.group-stalled-after = 2 s");

  private static final List<DashboardClient> DASHBOARDS = new ArrayList<>();
  private static final List<SimpleMeterRegistry> REGISTRIES = new ArrayList<>();

  @BeforeAll
  static void monitorAllNodes() {
    for (int id : TIDEMARK.ids()) {
      var system = TIDEMARK.node(id);
      DASHBOARDS.add(
          DashboardClient.of(system, new TidemarkDashboard(system).routes("ada", false)));
      REGISTRIES.add(new SimpleMeterRegistry());
      new TidemarkMetrics(Tidemark.get(system)).bindTo(REGISTRIES.getLast());
    }
  }

  private static ConsumerSettings<String, String> fill(String name) {
    TIDEMARK.createTopic(name, 1);
    var producer =
        Producer.create(
            ProducerSettings.create(TIDEMARK.client(), Serializer.string(), Serializer.string()));
    for (int i = 0; i < 20; i++) {
      producer.send(new ProducerRecord<>(name, "tea"));
    }
    await(producer.close());
    return ConsumerSettings.create(TIDEMARK.client(), Deserializer.string(), Deserializer.string())
        .withGroupId(name);
  }

  private static void commit(String name, long offset) {
    await(
        TIDEMARK
            .client()
            .admin()
            .setGroupOffsets(name, Map.of(new TopicPartition(name, 0), offset)));
  }

  private static GroupDescription assertEverywhere(String name, long lag, String state) {
    for (DashboardClient dashboard : DASHBOARDS) {
      dashboard.await(
          "groups?filter=" + name,
          it ->
              it.at("/rows/0/lag").asLong(-1) == lag
                  && it.at("/rows/0/state").asText().equals(state));
    }
    awaitGauge("tidemark.group.lag", name, it -> it == lag);
    GroupDescription group = await(TIDEMARK.client().admin().describeGroup(name));
    assertThat(group.lag()).isEqualTo(lag);
    return group;
  }

  private static void awaitGauge(String meter, String group, Predicate<Double> condition) {
    Awaitility.await(meter)
        .atMost(Duration.ofMinutes(1))
        .until(
            () ->
                REGISTRIES.stream()
                    .flatMap(it -> it.find(meter).tag("group", group).gauges().stream())
                    .anyMatch(it -> condition.test(it.value())));
  }

  @Test
  void a_new_group_that_commits_nothing_lags_by_the_whole_log() {
    Consumer.committableSource(fill("hangs"), Subscriptions.topics("hangs"))
        .runWith(Sink.ignore(), TIDEMARK.system());

    assertEverywhere("hangs", 20, "STALLED");
  }

  @Test
  void a_partition_without_a_committed_offset_counts_from_the_start_of_the_log() {
    Consumer.plainSource(fill("uncommitted"), Subscriptions.topics("uncommitted"))
        .runWith(Sink.never(), TIDEMARK.system());

    assertThat(assertEverywhere("uncommitted", 20, "STALLED").uncommittedPartitions()).hasSize(1);
    assertThat(DASHBOARDS.getFirst().await("status", _ -> true).get("problems"))
        .filteredOn(it -> it.get("text").asText().contains("'uncommitted'"))
        .extracting(it -> it.get("severity").asText())
        .containsExactly("INFO");
  }

  @Test
  void a_new_group_that_starts_at_the_latest_offset_has_no_lag() {
    var settings = fill("latest").withOffsetReset(ConsumerSettings.OffsetReset.LATEST);
    Consumer.committableSource(settings, Subscriptions.topics("latest"))
        .runWith(Sink.ignore(), TIDEMARK.system());

    assertEverywhere("latest", 0, "UP_TO_DATE");
  }

  @Test
  void a_consumer_that_keeps_failing_at_the_first_record_is_stalled_between_its_restarts() {
    var settings = fill("fails");
    Consumer.restartOnFailures(
            RestartSettings.create(Duration.ofSeconds(1), Duration.ofSeconds(3), 0.2),
            () ->
                Consumer.committableSource(settings, Subscriptions.topics("fails"))
                    .map(it -> Integer.valueOf(it.record().value())))
        .runWith(Sink.ignore(), TIDEMARK.system());

    assertEverywhere("fails", 20, "STALLED");
    DASHBOARDS
        .getFirst()
        .await(
            "groups?filter=fails",
            it ->
                it.at("/rows/0/members").asInt(-1) == 0
                    && it.at("/rows/0/state").asText().equals("STALLED"));
    awaitGauge("tidemark.group.stalled", "fails", it -> it > 0);
  }

  @Test
  void an_emptied_topic_has_no_lag() {
    fill("emptied");
    commit("emptied", 5);
    await(TIDEMARK.client().admin().deleteRecords("emptied", 0, 20));

    assertThat(assertEverywhere("emptied", 0, "BELOW_START").partitions().values())
        .singleElement()
        .matches(GroupDescription.Progress::isOutOfRange);
  }

  @Test
  void an_offset_beyond_the_end_of_the_log_is_out_of_range() {
    fill("ahead");
    commit("ahead", 5_000);

    assertThat(assertEverywhere("ahead", 20, "BEYOND_END").partitions().values())
        .singleElement()
        .matches(GroupDescription.Progress::isOutOfRange);
  }

  @Test
  @Order(Integer.MAX_VALUE)
  void after_the_loss_of_the_quorum_a_group_is_still_listed_and_its_lag_is_unknown() {
    fill("cut-off");
    commit("cut-off", 20);
    assertEverywhere("cut-off", 0, "UP_TO_DATE");
    int leader = TIDEMARK.leader("cut-off", 0);
    int survivor = leader % 3 + 1;
    TIDEMARK.kill(survivor % 3 + 1);
    TIDEMARK.kill(leader);

    DashboardClient dashboard = DASHBOARDS.get(survivor - 1);
    JsonNode status = dashboard.await("status", it -> it.get("stale").asBoolean());
    assertThat(status.at("/counts/offline").isNull()).isTrue();
    dashboard.await("groups?filter=cut-off", it -> it.at("/rows/0/lag").isNull());
  }
}
