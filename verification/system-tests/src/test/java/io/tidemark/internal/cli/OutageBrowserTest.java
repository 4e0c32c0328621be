package io.tidemark.internal.cli;

import static io.tidemark.internal.cli.local.BlockingRequests.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.openqa.selenium.Keys.ENTER;

import io.tidemark.client.NewTopic;
import io.tidemark.cluster.internal.FreePorts;
import io.tidemark.machines.Machines;
import io.tidemark.management.TidemarkManagement;
import io.tidemark.processes.Polling;
import io.tidemark.testkit.TidemarkTestKit;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/**
 * An operator watches nodes fail, on node 1's dashboard behind a proxy with TLS. Nothing that is
 * unknown or old may be green or 0. The test leaves its screenshots in {@code target}.
 */
@Tag("long")
@Tag("dashboard")
class OutageBrowserTest {
  private static final String PASSWORD = "0123456789abcdef";
  private static final int GROUPS = 9;

  private final List<Integer> ports = FreePorts.find(3);

  @RegisterExtension
  final TidemarkTestKit nodes =
      TidemarkTestKit.threeNodes()
          .withSettings(
              """
              tidemark.management.password = "%s"
              akka.management.http { hostname = "127.0.0.1", route-providers-read-only = false }
              # The test kits on the class path have other versions.
              akka.fail-mixed-versions = off
              """
                  .formatted(PASSWORD))
          .withSettings(id -> "akka.management.http.port = " + ports.get(id - 1))
          .onStart(
              (id, system) -> {
                TidemarkManagement.start(system).toCompletableFuture().join();
                Machines.get(system).init(ShopOrders.TYPE);
              });

  @Test
  void the_page_marks_what_it_does_not_know_in_each_outage_and_recovers(@TempDir Path keys)
      throws Exception {
    fill();
    try (TlsProxy proxy = new TlsProxy(keys, ports.getFirst());
        Chromium page = new Chromium()) {
      page.open(proxy.url(PASSWORD) + "#groups");
      page.screen(1280, 900, "light");
      page.await("#note", "of " + (GROUPS + 1));
      page.await("#table", "billing\t0\t400\t");
      assertThat(page.greenTexts("#table")).contains("up to date");

      loseServingNode(page);
      loseOnlyReplica(page);
      loseQuorum(page);

      assertThat(page.servers()).containsExactly(proxy.address());
      assertThat(page.errors()).allMatch(it -> it.contains("Failed to load resource"));
    }
  }

  private void fill() throws Exception {
    DashboardData data = new DashboardData(nodes.client());
    await(nodes.client().admin().createTopic(NewTopic.assigned("clicks", List.of(List.of(3)))));
    nodes.createTopic("orders", 3);
    data.write("clicks", 500);
    data.write("orders", 5);
    data.commit("billing", "clicks", 100);
    for (int i = 0; i < GROUPS; i++) {
      data.commit("shipping-" + i, "orders", 5);
    }
  }

  private void loseServingNode(Chromium page) throws Exception {
    page.await("h1", "on 3 nodes");
    nodes.kill(1);
    page.await("h1", "does not answer");
    page.await("#counts", "Open the dashboard of node 2, node 3");
    page.await("#counts", "no TLS");
    assertThat(page.evaluate("document.querySelector('#counts a').href"))
        .isEqualTo("http://127.0.0.1:" + ports.get(1) + "/tidemark/#groups");
    assertThat(page.greenTexts("main")).isEmpty();
    page.await("#rate", "unknown");
    page.screenshots("serving-node-down");

    page.type("nav [href='#logging']", ENTER);
    page.await("#error", "The node does not answer.");
    page.awaitTrue("!document.body.classList.contains('may-cluster')");
    nodes.restart(1);
    page.await("#note", "A change lasts");
    page.awaitTrue("document.body.classList.contains('may-cluster')");
    assertThat(page.evaluate("error.innerText")).isEmpty();
    nodes.awaitReady(1);
    nodes.awaitInSync("orders");
  }

  private void loseOnlyReplica(Chromium page) throws Exception {
    page.type("nav [href='#groups']", ENTER);
    page.await("#note", "of " + (GROUPS + 1));
    page.await("#table", "billing\t0\t400\t");
    nodes.kill(3);
    page.await("#table", "billing\t0\tunknown\tunknown");
    page.awaitFirstRows("#table", "billing", "shipping-0");
    page.await("#rate", "unknown");

    page.type("nav [href='#partitions']", ENTER);
    page.replaceText("#filter", "no leader");
    page.awaitRows("#table", "clicks-0");
    page.await("#table", "offline");
    page.replaceText("#filter", "offline");
    page.awaitFirstRows("#table", "clicks-0", "orders-0");
  }

  private void loseQuorum(Chromium page) throws Exception {
    page.replaceText("#filter", "orders");
    nodes.kill(2);
    page.await("#counts", "is unknown");
    page.awaitTrue("old.checkVisibility()");
    Polling.await("node 2 to lead nothing that is known", Polling.TIMEOUT)
        .until(
            () -> page.evaluate("document.querySelector('.node:nth-child(2)').innerText"),
            card -> card.contains("is unknown") || card.contains("Leads 0"));
    assertThat(page.greenTexts("main")).containsOnly("up");
    page.screenshots("quorum-lost");

    page.type("nav [href='#groups']", ENTER);
    page.await("#notice", "Partial");
    page.await("#note", "of " + (GROUPS + 1));
    assertThat(page.greenTexts("main")).isEmpty();
    page.screenshots("quorum-lost-groups");

    page.type("nav [href='#machine']", ENTER);
    page.type("#inspect [name=type]", "order", ENTER);
    page.await("#notice", "Partial");
    page.await("#note", "of an unknown number");

    page.type("nav [href='#groups']", ENTER);
    nodes.restart(2);
    nodes.restart(3);
    page.await("#table", "billing\t0\t400\t");
    page.awaitTrue("!old.checkVisibility() && !notice.checkVisibility()");
  }
}
