package io.tidemark.internal.cli;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.assertj.core.api.Assertions.assertThat;
import static org.openqa.selenium.Keys.ENTER;

import akka.actor.typed.ActorSystem;
import akka.http.javadsl.Http;
import io.tidemark.machines.Machines;
import io.tidemark.machines.ParkedWorkItem;
import io.tidemark.management.TidemarkDashboard;
import io.tidemark.processes.Polling;
import io.tidemark.recipes.Locks;
import io.tidemark.recipes.Schedule;
import io.tidemark.recipes.ScheduledJob;
import io.tidemark.testkit.TidemarkTestKit;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * An operator deals with failing timers and a hung job on three nodes, using only the dashboard.
 * The test leaves its screenshot in {@code target}.
 */
@Tag("long")
@Tag("dashboard")
class RepairBrowserTest {
  /**
   * Leaders stay in place, because an action that overlaps a leader change may have to be repeated.
   */
  @RegisterExtension
  final TidemarkTestKit nodes =
      TidemarkTestKit.threeNodes()
          .withSettings(
              "tidemark { controller.leader-balance-interval = 1 h, healing.rebalance-delay = 1 h }");

  private final CompletableFuture<Instant> hungRun = new CompletableFuture<>();
  private final CompletableFuture<Instant> nextRun = new CompletableFuture<>();

  private static <T> T join(CompletionStage<T> stage) {
    return stage.toCompletableFuture().orTimeout(2, TimeUnit.MINUTES).join();
  }

  @Test
  void the_dashboard_restarts_an_overdue_job_and_retries_and_discards_the_chosen_parked_timers()
      throws Exception {
    List<Integer> ports = Stream.of(1, 2, 3).map(it -> startShop(nodes.node(it))).toList();
    placeOrder("order-1001", "Ada", "lear");
    placeOrder("order-1002", "Ben", "hamlet");
    placeOrder("order-1003", "Cem", "macbeth");
    placeOrder("order-1004", "Dora", "lear");

    try (Chromium page = new Chromium()) {
      page.open("http://127.0.0.1:" + ports.get(0) + "/tidemark/");
      page.screen(1280, 620, "light");
      page.await("#problems", "3 timers of type 'order' are parked");
      page.await("#problems", "1 scheduled job is overdue");
      repeatHungRun(page);
      retryAndDiscardTimers(page);

      page.await("#sign", "✓");
      assertThat(page.errors()).isEmpty();
    }
  }

  /** Returns the port of the dashboard. */
  private int startShop(ActorSystem<?> node) {
    Machines.get(node).init(ShopOrders.TYPE);
    ScheduledJob.start(
        Locks.get(node),
        "invoices",
        Schedule.every(Duration.ofSeconds(5)),
        run ->
            hungRun.complete(run.due())
                ? new CompletableFuture<>()
                : completedFuture(nextRun.complete(run.due())));
    var routes = new TidemarkDashboard(node).routes("ada", false);
    return join(Http.get(node).newServerAt("127.0.0.1", 0).bind(routes)).localAddress().getPort();
  }

  private void placeOrder(String id, String buyer, String show) {
    var orders = Machines.get(nodes.node(1)).init(ShopOrders.TYPE);
    join(orders.refFor(id).ask(new ShopOrders.Place(buyer, show)));
  }

  private void repeatHungRun(Chromium page) {
    page.type("#types [href$='type=tidemark.jobs']", ENTER);
    page.await("#table", "has not finished");
    press(page, "retry", "invoices");
    page.await("#outcome", "The next attempt has started");
    assertThat(join(nextRun)).isEqualTo(join(hungRun));
    Polling.untilContains(() -> page.evaluate("problems.innerText.includes('overdue')"), "false");
  }

  private void retryAndDiscardTimers(Chromium page) throws IOException {
    page.type("nav [href='#machine']", ENTER);
    page.await("#note", "Choose a type");
    page.type("#inspect [name=type]", "order", ENTER);
    page.await("#note", "Parked timers listed: 3");
    page.screenshot("dashboard-parked-timers");

    press(page, "retry", "order-1001");
    page.await("#outcome", "The next attempt has started");

    press(page, "discard", "order-1003");
    page.await("#question", "Discard timer confirmation of state machine order-1003?");
    page.type("#yes", ENTER);
    page.await("#outcome", "The timer is discarded");
    page.await("#note", "Parked timers listed: 2");
    assertThat(join(Machines.get(nodes.node(2)).parkedWork("order").list()))
        .extracting(ParkedWorkItem::machineId)
        .containsExactlyInAnyOrder("order-1001", "order-1004");

    placeOrder("order-1001", "Ada", "hamlet");
    placeOrder("order-1004", "Dora", "hamlet");
    page.await("#note", "Parked timers listed: 0");
  }

  /** Presses a button in the row of a state machine's parked timer. */
  private static void press(Chromium page, String change, String machineId) {
    page.type("#table [data-change=%s][data-id=%s]".formatted(change, machineId), ENTER);
  }
}
