package io.tidemark.internal.cli;

import static io.tidemark.internal.cli.local.BlockingRequests.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.openqa.selenium.Keys.ENTER;

import io.tidemark.machines.Machines;
import io.tidemark.testkit.Operator;
import io.tidemark.testkit.TidemarkProcesses;
import java.util.List;
import java.util.Map;
import org.assertj.core.api.SoftAssertions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Opens every screen of a cluster with four nodes and long names, on a desktop and on a phone. The
 * test leaves a screenshot of each in {@code target}, in both themes.
 */
@Tag("long")
@Tag("dashboard")
class LayoutBrowserTest {
  private static final String TOPIC = "com.example.warehouse.inventory.adjustments.approved.v12";
  private static final String GROUP =
      "warehouse_inventory_adjustments_to_the_general_ledger_in_europe";
  private static final String ORDER = "order_0f8fad5bd9cb469fa16570867728950e_7c9e6679742540de944b";

  /** Lists the elements that are wider than their box, and the short words that span two lines. */
  private static final String LAYOUT_FAULTS =
      """
      (() => {
        const faults = [...document.querySelectorAll('html, main, main :is(section, div, pre, td)')]
          .filter(it => it.clientWidth > 0 && it.scrollWidth > it.clientWidth + 1)
          .map(it => `too wide: ${it.tagName}#${it.id}.${it.className}`);
        const texts = document.createTreeWalker(document.querySelector('main'), NodeFilter.SHOW_TEXT);
        while (texts.nextNode()) {
          for (const word of texts.currentNode.data.matchAll(/(?<!\\S)[\\w,]{2,12}(?!\\S)/g)) {
            const range = new Range();
            range.setStart(texts.currentNode, word.index);
            range.setEnd(texts.currentNode, word.index + word[0].length);
            const lines = new Set([...range.getClientRects()].map(it => it.top));
            if (lines.size > 1) faults.push(`broken: ${word[0]}`);
          }
        }
        return [...new Set(faults)].join(', ');
      })()\
      """;

  /** A screen, and a text that it shows once it has loaded. */
  private record Screen(String name, String fragment, String text) {}

  private static final List<Screen> SCREENS =
      List.of(
          new Screen("cluster", "partitions", TOPIC + "-0"),
          new Screen("topics", "topics", "7 days"),
          new Screen("topic", "topic?id=" + TOPIC, TOPIC + "-1"),
          new Screen("partition", "partition?partition=0&topic=" + TOPIC, "Follower lag"),
          new Screen("groups", "groups", GROUP),
          new Screen("group", "group?id=" + GROUP, "1,100"),
          new Screen("records", "records?partition=0&offset=1195&topic=" + TOPIC, "1199 cups"),
          new Screen("record", "records?open=0-1199&topic=" + TOPIC, "Headers: 0"),
          new Screen("parked", "machine?type=order", "no price for the show"),
          new Screen("machine", "machine?type=order&id=" + ORDER, "\"buyer\""),
          new Screen("entity", "entity?entity=Cart|7", "checked out"),
          new Screen("logging", "logging", "A change lasts"));

  @RegisterExtension
  final TidemarkProcesses nodes =
      TidemarkProcesses.threeNodes(ShopNode.class)
          .withManagement()
          .withSettings("tidemark.healing.reassignment-rate = 100 MiB")
          .withJvmOptions("-Xmx256m", "-XX:+UseSerialGC");

  @Test
  void no_screen_hides_a_column_or_breaks_a_word_with_long_names_and_four_nodes() throws Exception {
    fill();
    Operator.of(nodes).addNodes(1);
    String url = "http://127.0.0.1:" + nodes.port(1, "akka.management.http.port") + "/tidemark/";
    SoftAssertions softly = new SoftAssertions();
    try (Chromium page = new Chromium()) {
      page.open(url);
      page.await("#nodes", "Node 4");
      drainOnPhone(page);
      for (Screen screen : SCREENS) {
        page.open(url + "#" + screen.fragment());
        page.await(".columns", screen.text());
        softly.assertThat(page.evaluate("error.innerText")).as(screen.name()).isEmpty();
        page.screenshots("layout-" + screen.name());
        for (int width : List.of(390, 780, 1280)) {
          page.screen(width, 900, "light");
          softly
              .assertThat(page.evaluate(LAYOUT_FAULTS))
              .as("%s at %s px", screen.name(), width)
              .isEmpty();
        }
      }
      softly.assertThat(page.errors()).isEmpty();
    }
    softly.assertAll();
  }

  private void fill() throws Exception {
    DashboardData data = new DashboardData(nodes.client());
    nodes.createTopic(OrdersTopic.NAME, 2, Map.of("retention-time", "7 d"));
    nodes.createTopic(TOPIC, 2);
    nodes.createTopic("x".repeat(200), 1);
    data.write(TOPIC, 1_200);
    data.commit(GROUP, TOPIC, 100);
    data.commit("billing", TOPIC, 1_200);
    var orders = Machines.connect(nodes.system(), nodes.addresses()).init(ShopOrders.TYPE);
    await(orders.refFor(ORDER).ask(new ShopOrders.Place("Ada", "lear")));
  }

  /** The last node's card is far below the place of the outcome. */
  private static void drainOnPhone(Chromium page) {
    page.screen(390, 600, "light");
    page.type("[data-change=drain][data-node='4']", ENTER);
    page.type("#yes", ENTER);
    page.await("#outcome", "The drain of node 4 has started");
    assertThat(page.evaluate("scrollY > 300 && outcome.getBoundingClientRect().top >= 0"))
        .isEqualTo("true");
    page.await(".node:nth-child(4)", "drained");
  }
}
