package io.tidemark.internal.cli;

import static io.tidemark.internal.cli.local.BlockingRequests.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.openqa.selenium.Keys.ENTER;

import io.tidemark.client.NewTopic;
import io.tidemark.client.Producer;
import io.tidemark.client.ProducerRecord;
import io.tidemark.client.ProducerSettings;
import io.tidemark.client.TopicPartition;
import io.tidemark.machines.MachineSet;
import io.tidemark.machines.Machines;
import io.tidemark.processes.Polling;
import io.tidemark.serialization.Serializer;
import io.tidemark.testkit.TidemarkProcesses;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** The page of an application in a browser. Leaves its screenshots in {@code target}. */
@Tag("long")
@Tag("dashboard")
class DashboardBrowserTest {
  private static final String PORT = "akka.management.http.port";
  private static final String PASSWORD = "0123456789abcdef";
  private static final String IN_SYNC = "partitions are in sync on 3 nodes";

  @TempDir private static Path backups;

  @RegisterExtension
  final TidemarkProcesses nodes =
      TidemarkProcesses.threeNodes(ShopNode.class)
          .withPort(PORT)
          .withSettings("tidemark.management.password = \"" + PASSWORD + "\"")
          .withSettings("tidemark.backup { interval = 1 h, url = \"" + backups + "\" }")
          .withJvmOptions("-Xmx256m", "-XX:+UseSerialGC");

  @Test
  void the_dashboard_browses_data_runs_admin_actions_and_shows_a_nodes_crash_and_recovery()
      throws Exception {
    int victim = Math.max(1, await(nodes.client().describeCluster()).controllerId());
    int watcher = victim % 3 + 1;
    String server = "127.0.0.1:" + nodes.port(watcher, PORT);
    try (Chromium page = new Chromium()) {
      page.open("http://operator:" + PASSWORD + "@" + server + "/tidemark/");
      page.screen(1280, 720, "light");
      drain(page, victim);
      fill();
      page.await("h1", IN_SYNC);
      browseTopics(page);
      browseRecordsAndEntities(page);
      retryAndDiscardTimer(page);
      resetGroup(page);
      backUp(page);
      watchKill(page, victim);
      assertEquals(List.of(), page.errors());
      assertEquals(Set.of(server), page.servers());

      page.type("[data-change=drain]", ENTER);
      page.type("#yes", ENTER);
      page.await("#outcome", "add a node first");

      nodes.kill(watcher);
      page.await("h1", "does not answer");
      page.await("#counts", "node " + victim);
    }
  }

  private void fill() throws Exception {
    nodes.createTopic(OrdersTopic.NAME, 6, Map.of("retention-time", "7 d"));
    OrdersTopic.fill(nodes.client());
    nodes.createTopic("prices", 1, Map.of("cleanup-policy", "compact"));
    MachineSet<?, Integer> shows =
        Machines.connect(nodes.system(), nodes.addresses()).init(ShopNode.SHOW);
    for (String show : List.of("hamlet", "macbeth", "othello")) {
      await(shows.refFor(show).ask(new ShopNode.Hold(7)));
    }
    await(
        nodes
            .client()
            .admin()
            .setGroupOffsets("billing", Map.of(new TopicPartition(OrdersTopic.NAME, 0), 42L)));
  }

  private static void browseTopics(Chromium page) throws Exception {
    page.type("nav [href='#topics']", ENTER);
    page.await("#table", "7 days");
    page.await("#table", "9,000");
    assertEquals(
        "false", page.evaluate("document.querySelector('#table').innerText.includes('__')"));
    page.type("#fold", ENTER);
    page.await("#table", "__machines.show");
    page.screenshot("dashboard-topics");

    page.type("#table a", ENTER);
    page.await("#topic-settings", "set for this topic");
    page.await("#table", "orders-5");
    page.await("#topic-summary", "billing");
    page.screen(1280, 900, "light");
    page.screenshot("dashboard-topic");
    page.screen(1280, 720, "light");
  }

  private static void browseRecordsAndEntities(Chromium page) throws Exception {
    page.type("nav [href='#records']", ENTER);
    page.type("#search [name=topic]", OrdersTopic.NAME);
    page.type("[name=key]", "customer-4711", ENTER);
    page.await("#records", "<b>4711</b> cups of tea");
    page.await("#records", "1 found");

    page.type("nav [href='#entity']", ENTER);
    page.type("[name=entity]", "Cart|7");
    // The view does not refresh by itself, and the cart may not be filled yet.
    Polling.untilContains(
        () -> {
          page.type("#lookup button", ENTER);
          Polling.untilContains(
              () -> page.evaluate("Boolean(note.innerText || error.innerText)"), "true");
          return page.evaluate("document.querySelector('#table').innerText");
        },
        "checked out");
    page.screenshot("dashboard-entity");

    page.type("nav [href='#logging']", ENTER);
    page.await("#note", "A change lasts");
  }

  private void retryAndDiscardTimer(Chromium page) throws Exception {
    var orders = Machines.connect(nodes.system(), nodes.addresses()).init(ShopOrders.TYPE);
    await(orders.refFor("4711").ask(new ShopOrders.Place("<b>Ada</b>", "lear")));
    page.screen(1280, 1200, "light");
    page.type("nav [href='#machine']", ENTER);
    page.type("#inspect [name=type]", "order", ENTER);
    page.await("#problems", "1 timer of type 'order' is parked");
    page.await("#table", "no price for the show lear");
    page.screenshot("dashboard-parked");

    page.type("#table a", ENTER);
    page.await("#table", "\"buyer\": \"<b>Ada</b>\"");
    page.await("#table", "Parked timers");
    page.screenshot("dashboard-machine");
    page.screen(390, 1600, "dark");
    assertEquals("true", page.evaluate("document.documentElement.scrollWidth <= innerWidth"));
    page.screenshot("dashboard-machine-phone");

    page.screen(1280, 720, "light");
    page.type("[data-change=retry]", ENTER);
    page.await("#outcome", "The next attempt has started");
    page.type("[data-change=discard]", ENTER);
    page.type("#yes", ENTER);
    page.await("#outcome", "The timer is discarded");
    Polling.untilContains(
        () -> page.evaluate("document.querySelector('#table table') === null"), "true");
  }

  private void resetGroup(Chromium page) throws Exception {
    page.type("nav [href='#groups']", ENTER);
    page.await("#table", "billing");
    page.type("#table a", ENTER);
    page.await("#table", "orders-0");

    page.type("#reset button", ENTER);
    page.await("#question", "Reset group billing to the earliest record?");
    page.screenshot("dashboard-reset");
    page.type("#no", ENTER);
    assertEquals(42, committed());

    page.type("#reset button", ENTER);
    page.type("#yes", ENTER);
    page.await("#outcome", "Group billing is reset");
    assertEquals(0, committed());
    page.screenshot("dashboard-group");
  }

  private static void backUp(Chromium page) throws Exception {
    page.type("[data-change=backup]", ENTER);
    page.await("#outcome", "The backup is complete");
    page.await("#backup", "Last backup");
    page.screenshot("dashboard-backup");
  }

  private long committed() throws Exception {
    return await(nodes.client().admin().describeGroup("billing"))
        .partitions()
        .get(new TopicPartition(OrdersTopic.NAME, 0))
        .committed();
  }

  private void watchKill(Chromium page, int victim) throws Exception {
    page.type("nav [href='#partitions']", ENTER);
    page.await("h1", IN_SYNC);
    page.screen(1280, 860, "light");
    nodes.kill(victim);
    page.await("h1", "Node " + victim + " is down");
    page.await("h1", "partitions are under-replicated");
    page.await("#events", "became the leader");
    page.await("#table", "offline");
    assertThat(page.evaluate("document.querySelector('#events').innerText"))
        .doesNotContainPattern("topic '\\p{XDigit}{8}-");
    page.screenshot("dashboard-node-down");

    page.screen(390, 1400, "light");
    assertEquals("true", page.evaluate("document.documentElement.scrollWidth <= innerWidth"));
    page.screenshot("dashboard-phone");

    page.screen(1280, 1000, "dark");
    nodes.restart(victim);
    page.await("h1", IN_SYNC);
    page.await("#types", "9 of 9");
  }

  private void drain(Chromium page, int node) throws Exception {
    await(nodes.client().ensureTopic(NewTopic.of("clicks", 3, 2)));
    var clicks =
        Producer.create(
            ProducerSettings.create(nodes.client(), Serializer.string(), Serializer.bytes()));
    for (int i = 0; i < 1_200; i++) {
      clicks.send(new ProducerRecord<>("clicks", i % 3, null, new byte[10_000]));
    }
    await(clicks.close());

    page.type("[data-change=drain][data-node='" + node + "']", ENTER);
    page.type("#yes", ENTER);
    page.await("#problems", "Node " + node + " is draining");
    page.await("#problems", "The new replicas still lack");
    page.await("#table", "moving here");
    page.screen(1280, 960, "light");
    page.screenshot("dashboard-drain");
    page.screen(1280, 720, "light");

    page.type("[data-change=activate]", ENTER);
    page.type("#yes", ENTER);
    page.await("#outcome", "is active again");
    await(nodes.client().admin().deleteTopic("clicks"));
  }
}
