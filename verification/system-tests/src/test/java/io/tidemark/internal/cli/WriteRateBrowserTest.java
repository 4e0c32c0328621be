package io.tidemark.internal.cli;

import static io.tidemark.internal.cli.local.BlockingRequests.await;
import static org.junit.jupiter.api.Assertions.assertEquals;

import akka.actor.ActorRef;
import akka.actor.ExtendedActorSystem;
import akka.actor.typed.ActorSystem;
import io.tidemark.cluster.internal.FreePorts;
import io.tidemark.machines.Machines;
import io.tidemark.management.TidemarkManagement;
import io.tidemark.processes.Polling;
import io.tidemark.testkit.TidemarkTestKit;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** The dashboard of an application that has entities and state machines, but no topics. */
@Tag("long")
@Tag("dashboard")
class WriteRateBrowserTest {
  private static final int PORT = FreePorts.find(1).get(0);

  @RegisterExtension
  private static final TidemarkTestKit TIDEMARK =
      TidemarkTestKit.singleNode()
          .withSettings(
              """
              include required(classpath("tidemark-journal.conf"))
              akka.cluster.downing-provider-class = akka.cluster.sbr.SplitBrainResolverProvider
              akka.management.http { hostname = "127.0.0.1", port = %s }
              # The test kits on the class path have other versions.
              akka.fail-mixed-versions = off
              """
                  .formatted(PORT));

  private final ActorSystem<Void> system = TIDEMARK.node(1);

  @Test
  void the_write_rate_on_the_dashboard_includes_entities_and_state_machines() throws Exception {
    await(TidemarkManagement.start(system));
    ActorRef cart =
        ((ExtendedActorSystem) system.classicSystem())
            .systemActorOf(
                akka.actor.Props.create(ShopNode.Cart.class, ShopNode.Cart::new), "cart");

    try (Chromium page = new Chromium()) {
      page.open("http://127.0.0.1:" + PORT + "/tidemark/");
      page.screen(1280, 1200, "light");
      awaitWriteRate(page, () -> cart.tell("added tea", ActorRef.noSender()));
      page.await("#note", "All partitions are internal, and hidden");

      Polling.await("the idle header", Duration.ofMinutes(1))
          .until(() -> rateOn(page), "0"::equals);
      var show = Machines.get(system).init(ShopNode.SHOW).refFor("hamlet");
      awaitWriteRate(page, () -> show.ask(new ShopNode.Hold(7)));
      page.await("#types", "Node 1 leads 3");
      assertEquals(List.of(), page.errors());
    }
  }

  private static String rateOn(Chromium page) {
    return page.evaluate("document.querySelector('#rate').innerText");
  }

  private static void awaitWriteRate(Chromium page, Runnable write) {
    Polling.await("a write rate in the header", Duration.ofMinutes(1))
        .pollInterval(Duration.ofMillis(100))
        .until(
            () -> {
              write.run();
              return rateOn(page).matches("[1-9].*");
            });
  }
}
