package io.tidemark.management;

import static org.assertj.core.api.Assertions.assertThat;

import akka.stream.javadsl.Source;
import io.tidemark.client.TopicPartition;
import io.tidemark.testkit.TidemarkTestKit;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Reports that need many frames, and tables that need many pages. Prints how long answers take. */
@Tag("long")
@Tag("dashboard")
class LargeClusterTest {
  @RegisterExtension
  private static final TidemarkTestKit TIDEMARK =
      TidemarkTestKit.threeNodes()
          .withSettings(
              "tidemark.replication.flush = os, tidemark.controller.session-timeout = 60 s");

  @Test
  void the_dashboard_shows_3000_partitions_and_500_groups() throws Exception {
    List.of(2, 3).forEach(id -> new TidemarkDashboard(TIDEMARK.node(id)));
    DashboardClient visitor =
        DashboardClient.of(
            TIDEMARK.node(1), new TidemarkDashboard(TIDEMARK.node(1)).routes("", true));
    for (int topic = 0; topic < 10; topic++) {
      TIDEMARK
          .client()
          .createTopic("orders-" + topic, 300, 1, Map.of())
          .toCompletableFuture()
          .join();
    }
    Map<TopicPartition, Long> offsets = new HashMap<>();
    IntStream.range(0, 6).forEach(it -> offsets.put(new TopicPartition("orders-0", it), 0L));
    Source.range(1, 500)
        .mapAsync(
            8,
            it ->
                TIDEMARK
                    .client()
                    .admin()
                    .setGroupOffsets("group-" + it, offsets)
                    .thenApply(done -> it))
        .run(TIDEMARK.system())
        .toCompletableFuture()
        .join();

    visitor.await("groups", it -> it.path("total").asInt() == 500);
    visitor.await(
        "partitions?filter=orders&from=2950",
        it ->
            it.path("total").asInt() == 3_000
                && it.findValuesAsText("endOffset").equals(Collections.nCopies(50, "0")));
    visitor.await(
        "status",
        it ->
            it.path("summary").asText().endsWith("on 3 nodes, but there is a problem")
                && it.at("/problems/0/kind").asText().equals("TOO_FEW_REPLICAS"));

    for (String path : List.of("status", "partitions", "groups")) {
      long slowest = 0;
      for (long until = System.nanoTime() + TimeUnit.SECONDS.toNanos(1);
          System.nanoTime() < until; ) {
        long start = System.nanoTime();
        assertThat(visitor.get(path).toString().length()).as(path).isLessThan(30_000);
        slowest = Math.max(slowest, System.nanoTime() - start);
      }
      System.out.printf("The slowest answer of %s took %s ms%n", path, slowest / 1_000_000);
    }
  }
}
