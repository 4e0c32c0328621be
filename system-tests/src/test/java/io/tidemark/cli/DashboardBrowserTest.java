package io.tidemark.cli;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.cli.local.BlockingCalls;
import io.tidemark.client.TopicPartition;
import io.tidemark.processes.ForkedCluster;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The page in a browser while a node is killed. Leaves its screenshots in {@code target}. */
@Tag("long")
class DashboardBrowserTest {
  private static final String IN_SYNC = "All 6 partitions are in sync on 3 nodes";

  @Test
  void the_page_shows_a_killed_node_and_its_return() throws Exception {
    try (ForkedCluster cluster = new ForkedCluster(List.of("-Xmx256m")).withManagementPorts();
        Chromium page = new Chromium()) {
      OrdersTopic.create(cluster.start());
      int victim =
          Math.max(1, BlockingCalls.await(cluster.client().describeCluster()).controllerId());
      int watcher = victim % 3 + 1;
      cluster.awaitPage(watcher, "/tidemark/api/status", IN_SYNC);
      page.open("http://" + cluster.nodes().httpOf(watcher) + "/tidemark/");
      page.screen(1280, 860, "light");
      page.await("h1", IN_SYNC);

      long killedAt = System.nanoTime();
      cluster.nodes().kill(victim);
      page.await("h1", "Node " + victim + " is down");
      System.out.printf(
          "The page showed the kill after %d ms%n", (System.nanoTime() - killedAt) / 1_000_000);
      page.await("h1", "6 of 6 partitions are under-replicated");
      page.await("#events", "became the leader");
      page.await("#table", "offline");
      page.screenshot("dashboard-node-down");

      page.screen(390, 1400, "light");
      assertEquals("true", page.evaluate("document.documentElement.scrollWidth <= innerWidth"));
      page.screenshot("dashboard-phone");

      page.screen(1280, 800, "dark");
      cluster.nodes().start(victim);
      page.await("h1", IN_SYNC);
      page.screenshot("dashboard-in-sync");

      browseByKeyboard(cluster, page);
      assertEquals(List.of(), page.errors());
      assertEquals(Set.of(cluster.nodes().httpOf(watcher)), page.servers());

      cluster.nodes().kill(watcher);
      page.await("h1", "does not answer");
    }
  }

  private static void browseByKeyboard(ForkedCluster cluster, Chromium page) throws Exception {
    page.type("nav [href='#records']", Chromium.ENTER);
    page.await("#title", "Records");
    page.type("[name=topic]", OrdersTopic.NAME);
    page.type("[name=key]", "customer-4711" + Chromium.ENTER);
    page.await("#table", "<b>4711</b> cups of tea");
    page.await("#note", "1 found");
    page.screenshot("dashboard-records");

    BlockingCalls.await(
        cluster
            .client()
            .admin()
            .setGroupOffsets("billing", Map.of(new TopicPartition(OrdersTopic.NAME, 0), 42L)));
    page.type("nav [href='#groups']", Chromium.ENTER);
    page.await("#table", "billing");
    page.type("#table a", Chromium.ENTER);
    page.await("#table", "orders-0");
    page.screenshot("dashboard-group");

    page.type("nav [href='#logging']", Chromium.ENTER);
    page.await("#note", "read-only");
  }
}
