package io.tidemark.internal.cli;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;
import static org.assertj.core.api.Assertions.assertThat;
import static org.openqa.selenium.Keys.ENTER;

import akka.Done;
import akka.actor.typed.ActorSystem;
import akka.http.javadsl.Http;
import akka.stream.javadsl.Sink;
import io.tidemark.internal.cli.RepairableOrders.Charge;
import io.tidemark.internal.cli.RepairableOrders.Order;
import io.tidemark.internal.cli.RepairableOrders.Place;
import io.tidemark.internal.cli.RepairableOrders.Refund;
import io.tidemark.internal.cli.RepairableOrders.Ship;
import io.tidemark.machines.ExternalCalls;
import io.tidemark.machines.MachineSet;
import io.tidemark.machines.Machines;
import io.tidemark.machines.RetryPolicy;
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
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.openqa.selenium.Keys;

/**
 * An operator repairs an API outage, bad addresses, poison messages and a hung job among 600
 * orders, using only the dashboard. The test leaves its screenshots in {@code target}.
 */
@Tag("long")
@Tag("share-dashboard")
class RepairBrowserTest {
  private static final List<String> ALL = orders(1_000, 1);
  private static final List<String> HIT_BY_OUTAGE = orders(1_000, 3);
  private static final List<String> BAD_ADDRESS = orders(1_001, 75);
  private static final List<String> POISONED = orders(1_002, 201);
  private static final List<String> STREETS = List.of("Elm Road", "Mill Lane", "Old Harbour Way");

  /** No retry is due during the test, so only the operator can make an order continue. */
  private static final RetryPolicy HOURLY =
      RetryPolicy.defaults().withBackoff(Duration.ofHours(1), Duration.ofHours(1));

  /**
   * Leaders stay in place, because an action that overlaps a leader change may have to be repeated.
   */
  @RegisterExtension
  final TidemarkTestKit nodes =
      TidemarkTestKit.threeNodes()
          .withSettings(
              "tidemark { controller.leader-balance-interval = 1 h, healing.rebalance-delay = 1 h }");

  private final Set<String> shipped = ConcurrentHashMap.newKeySet();
  private final Set<String> refunded = ConcurrentHashMap.newKeySet();
  private final CompletableFuture<Instant> hungRun = new CompletableFuture<>();
  private final CompletableFuture<Instant> nextRun = new CompletableFuture<>();
  private volatile boolean isOutage = true;

  private static List<String> orders(int first, int step) {
    return IntStream.iterate(first, it -> it < 1_600, it -> it + step)
        .mapToObj(it -> "order-" + it)
        .toList();
  }

  private static <T> T join(CompletionStage<T> stage) {
    return stage.toCompletableFuture().orTimeout(2, TimeUnit.MINUTES).join();
  }

  @Test
  void
      the_dashboard_shows_four_failure_causes_and_its_actions_complete_or_compensate_every_stuck_order()
          throws Exception {
    List<Integer> ports = Stream.of(1, 2, 3).map(it -> startShop(nodes.node(it))).toList();
    MachineSet<?, Order> orders = Machines.get(nodes.node(1)).init(RepairableOrders.ORDER);
    ALL.stream().map(id -> orders.refFor(id).ask(placementOf(id))).toList().forEach(it -> join(it));

    try (Chromium page = new Chromium()) {
      page.open("http://127.0.0.1:" + ports.get(0) + "/tidemark/");
      seeAllCauses(page);
      pageThroughOpenOrders(page);
      retryAfterOutage(page);
      repeatHungRun(page);
      discardPoisonMessages(page);
      repairBadAddresses(page);

      page.type("#tabs [href$='list=open']", ENTER);
      page.await("#note", "IDs on this page: 0");
      page.await("#sign", "✓");
      // The browser logs the response to the mistyped command.
      assertThat(page.errors()).singleElement().asString().contains("400");
    }

    List<String> undeliverable = BAD_ADDRESS.subList(1, BAD_ADDRESS.size());
    List<String> cancelled =
        Stream.concat(POISONED.stream(), undeliverable.stream()).sorted().toList();
    assertThat(join(orders.list("cancelled").runWith(Sink.<String>seq(), nodes.node(1))))
        .isEqualTo(cancelled);
    assertThat(shipped)
        .hasSize(ALL.size() - cancelled.size())
        .doesNotContainAnyElementsOf(cancelled);
    Polling.await("the refunds", Duration.ofMinutes(1))
        .until(() -> refunded.equals(Set.copyOf(undeliverable)));
  }

  private static Place placementOf(String id) {
    int bad = BAD_ADDRESS.indexOf(id);
    String address =
        bad < 0 ? "Market Street, Leeds" : STREETS.get(bad % STREETS.size()) + ", Ledes";
    return new Place("tea-" + ALL.indexOf(id) % 7, POISONED.contains(id) ? -1 : 2, address);
  }

  /** Returns the port of the dashboard. */
  private int startShop(ActorSystem<?> node) {
    Machines.get(node).init(RepairableOrders.STOCK);
    Machines.get(node)
        .init(
            RepairableOrders.ORDER,
            ExternalCalls.on(Charge.class, HOURLY, this::charge)
                .on(Ship.class, HOURLY, this::ship)
                .on(Refund.class, this::refund));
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

  private CompletionStage<Done> charge(Charge call) {
    return isOutage && HIT_BY_OUTAGE.contains(call.order())
        ? failedFuture(new IOException("HTTP 503 from the payment API for " + call.order()))
        : completedFuture(Done.done());
  }

  private CompletionStage<Done> ship(Ship call) {
    if (!call.address().endsWith("Leeds")) {
      return failedFuture(
          new IOException("unknown address " + call.address() + " in " + call.order()));
    }
    shipped.add(call.order());
    return completedFuture(Done.done());
  }

  private CompletionStage<Done> refund(Refund call) {
    refunded.add(call.order());
    return completedFuture(Done.done());
  }

  private static void seeAllCauses(Chromium page) throws IOException {
    page.screen(1280, 640, "light");
    page.await("#problems", "200 calls (Charge) of type 'order' are parked");
    page.await("#problems", "8 calls (Ship) of type 'order' are parked");
    page.await("#problems", "3 messages (Reserve) of type 'stock' are parked");
    page.await("#problems", "1 scheduled job is overdue");
    page.await("h1", "there are 4 problems");
    page.await("#problems li:last-child", "Retry all");
    assertThat(page.evaluate("problems.innerText"))
        .contains("HTTP 503", "unknown address", "negative quantity", "invoices");
    assertThat(page.evaluate("problems.getBoundingClientRect().bottom < innerHeight"))
        .isEqualTo("true");
    page.screenshot("repair-causes");
  }

  private static void pageThroughOpenOrders(Chromium page) throws IOException {
    page.screen(1280, 920, "light");
    page.type("#types [href$='type=order']", ENTER);
    page.type("#tabs [href$='list=open']", ENTER);
    List<String> open =
        Stream.of(HIT_BY_OUTAGE, BAD_ADDRESS, POISONED).flatMap(List::stream).sorted().toList();
    for (int first = 0; first < open.size(); first += 50) {
      page.await(
          "#table", String.join("\n", open.subList(first, Math.min(first + 50, open.size()))));
      if (first == 50) {
        page.screenshot("repair-list");
      }
      page.type(first + 50 < open.size() ? "#next" : "#previous", ENTER);
    }
  }

  private void retryAfterOutage(Chromium page) {
    isOutage = false;
    changeAll(page, "HTTP 503", "retryAll");
    awaitResolved(page, "Retried 200 items.", "HTTP 503");
  }

  private void repeatHungRun(Chromium page) {
    changeAll(page, "overdue", "retryAll");
    awaitResolved(page, "Retried 1 item.", "overdue");
    assertThat(join(nextRun)).isEqualTo(join(hungRun));
  }

  private static void discardPoisonMessages(Chromium page) throws IOException {
    page.type("#problems [href*='type=stock']", ENTER);
    page.await("#note", "with this cause on this page: 3");
    page.screenshot("repair-parked");
    page.type("#table [href$='" + POISONED.get(0) + "']", ENTER);
    page.await("#table", "parked at the receiver");
    changeAll(page, "negative quantity", "discardAll");
    page.await("#effect", "3 messages (Reserve)");
    page.screenshot("repair-discard");
    page.type("#yes", ENTER);
    awaitResolved(page, "Discarded 3 items.", "negative quantity");
    page.await("#table", "CANCELLED");
  }

  private static void repairBadAddresses(Chromium page) throws IOException {
    page.screen(1280, 1200, "light");
    showOrder(page, BAD_ADDRESS.get(0));
    page.await(".timeline", "call completed");
    send(page, "ChangeAddress", "{\"adress\":\"Elm Road, Leeds\"}");
    page.await("#outcome", "not a valid ChangeAddress");
    page.screenshot("repair-rejected");
    send(page, "ChangeAddress", "{\"address\":\"Elm Road, Leeds\"}");
    page.await("#outcome", "ACCEPTED");
    page.await(".timeline", "call 'parcel' completed");

    showOrder(page, BAD_ADDRESS.get(1));
    page.screenshot("repair-timeline");
    page.screen(390, 1800, "dark");
    assertThat(page.evaluate("document.documentElement.scrollWidth <= innerWidth"))
        .isEqualTo("true");
    page.screenshot("repair-phone");
    page.screen(1280, 1100, "dark");
    send(page, "Cancel", "{}");
    page.await(".timeline", "call 'parcel' cancelled");

    showOrder(page, BAD_ADDRESS.get(2));
    changeAll(page, "unknown address", "discardAll");
    page.type("#yes", ENTER);
    awaitResolved(page, "Discarded 6 items.", "unknown address");
    page.await(".timeline", "Refund");
    page.screenshot("repair-compensated");
  }

  private static void showOrder(Chromium page, String id) {
    page.type("#inspect [name=id]", Keys.chord(Keys.CONTROL, "a"), id, ENTER);
    page.await("#table", "Ledes in " + id);
  }

  private static void send(Chromium page, String command, String json) {
    page.type("#send select", command);
    page.type("#send input", Keys.chord(Keys.CONTROL, "a"), json, ENTER);
    page.await("#question", "Send " + command);
    page.type("#yes", ENTER);
  }

  private static void changeAll(Chromium page, String problem, String change) {
    page.type(
        "#problems li:has([data-text*='%s']) [data-change=%s]".formatted(problem, change), ENTER);
  }

  private static void awaitResolved(Chromium page, String outcome, String problem) {
    page.await("#outcome", outcome);
    Polling.untilContains(
        () -> page.evaluate("problems.innerText.includes('" + problem + "')"), "false");
  }
}
