package io.tidemark.internal.cli;

import static io.tidemark.internal.cli.local.BlockingRequests.await;
import static org.junit.jupiter.api.Assertions.assertEquals;

import akka.Done;
import akka.NotUsed;
import akka.actor.ActorRef;
import akka.actor.ExtendedActorSystem;
import akka.actor.typed.ActorSystem;
import akka.actor.typed.Props;
import akka.persistence.query.Offset;
import akka.persistence.query.typed.EventEnvelope;
import akka.projection.ProjectionBehavior;
import akka.projection.ProjectionId;
import akka.projection.javadsl.Handler;
import akka.projection.javadsl.ProjectionManagement;
import akka.projection.javadsl.SourceProvider;
import akka.stream.javadsl.Source;
import io.tidemark.cluster.internal.FreePorts;
import io.tidemark.entities.JournalQueries;
import io.tidemark.machines.Machines;
import io.tidemark.management.TidemarkManagement;
import io.tidemark.processes.Polling;
import io.tidemark.projection.TidemarkProjection;
import io.tidemark.testkit.TidemarkTestKit;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * The dashboard of an application that has entities, state machines and projections, but no topics.
 */
@Tag("long")
@Tag("share-dashboard")
class ProjectionsBrowserTest {
  private static final int PORT = FreePorts.find(1).get(0);
  private static final CompletionStage<Done> DONE = CompletableFuture.completedFuture(Done.done());

  @RegisterExtension
  private static final TidemarkTestKit TIDEMARK =
      TidemarkTestKit.singleNode()
          .withSettings(
              """
              include required(classpath("tidemark-journal.conf"))
              akka.management.http { hostname = "127.0.0.1", port = %s }
              # The test kits on the class path have other versions.
              akka.fail-mixed-versions = off
              """
                  .formatted(PORT));

  private final ActorSystem<Void> system = TIDEMARK.node(1);

  @Test
  void the_dashboard_tells_a_stalled_projection_from_a_healthy_a_paused_and_a_failing_one()
      throws Exception {
    await(TidemarkManagement.start(system));
    CompletableFuture<Done> mailServer = new CompletableFuture<>();
    startProjection("totals", DONE);
    startProjection("search", DONE);
    startProjection("mails", mailServer);
    startProjection(
        "invoices", CompletableFuture.failedFuture(new IllegalStateException("<b>no price</b>")));
    ActorRef cart =
        ((ExtendedActorSystem) system.classicSystem())
            .systemActorOf(
                akka.actor.Props.create(ShopNode.Cart.class, ShopNode.Cart::new), "cart");

    try (Chromium page = new Chromium()) {
      page.open("http://127.0.0.1:" + PORT + "/tidemark/");
      page.screen(1280, 1200, "light");
      awaitWriteRate(page, () -> cart.tell("added tea", ActorRef.noSender()));
      page.await("#note", "All partitions are internal, and hidden");
      awaitRow(page, "totals", "up to date");

      await(ProjectionManagement.get(system).pause(ProjectionId.of("search", "all")));
      awaitRow(page, "search", "1 paused");
      awaitRow(page, "invoices", "1 failing the handler fails at event 1 of Cart|7");
      awaitRow(page, "invoices", "<b>no price</b>");

      Polling.await("the idle header", Duration.ofMinutes(1))
          .until(() -> rateOn(page), "0"::equals);
      var show = Machines.get(system).init(ShopNode.SHOW).refFor("hamlet");
      awaitWriteRate(page, () -> show.ask(new ShopNode.Hold(7)));
      page.await("#types", "Node 1 leads 3");

      awaitRow(page, "mails", "1 failing the handler has not completed event 1 of Cart|7");
      page.await("#problems", "Projection 'mails' (key 'all') fails on node 1");
      page.screenshot("dashboard-projections");
      mailServer.complete(Done.done());
      awaitRow(page, "mails", "up to date");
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

  private static void awaitRow(Chromium page, String projection, String text) {
    String row =
        "[...document.querySelectorAll('#projection-lags tr')].find(it => it.cells[0].innerText === '%s')?.textContent"
            .formatted(projection);
    Polling.await("the row of " + projection, Duration.ofMinutes(2))
        .until(() -> page.evaluate(row), it -> it.contains(text));
  }

  /** Starts a projection of the carts, whose handler has the same result for each event. */
  private void startProjection(String name, CompletionStage<Done> result) {
    var projection =
        TidemarkProjection.atLeastOnce(
            ProjectionId.of(name, "all"),
            new CartEvents(),
            () -> Handler.fromFunction(envelope -> result));
    system.systemActorOf(ProjectionBehavior.create(projection), name, Props.empty());
  }

  private final class CartEvents extends SourceProvider<Offset, EventEnvelope<String>> {
    @Override
    public CompletionStage<Source<EventEnvelope<String>, NotUsed>> source(
        Supplier<CompletionStage<Optional<Offset>>> stored) {
      JournalQueries queries = JournalQueries.get(system);
      return stored
          .get()
          .thenApply(
              offset -> queries.eventsBySlices("Cart", 0, 1023, offset.orElse(Offset.noOffset())));
    }

    @Override
    public Offset extractOffset(EventEnvelope<String> envelope) {
      return envelope.offset();
    }

    @Override
    public long extractCreationTime(EventEnvelope<String> envelope) {
      return envelope.timestamp();
    }
  }
}
