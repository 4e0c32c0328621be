package io.tidemark.projection;

import static io.tidemark.entities.JournalQueries.IDENTIFIER;
import static io.tidemark.entities.SharedNode.assertMessageContains;
import static io.tidemark.entities.SharedNode.failureOf;
import static io.tidemark.entities.SharedNode.result;
import static io.tidemark.projection.RunningProjections.eventually;
import static io.tidemark.projection.RunningProjections.handler;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;

import akka.Done;
import akka.NotUsed;
import akka.actor.CoordinatedShutdown;
import akka.actor.typed.ActorSystem;
import akka.japi.Pair;
import akka.persistence.query.Offset;
import akka.persistence.query.typed.EventEnvelope;
import akka.projection.HandlerRecoveryStrategy;
import akka.projection.Projection;
import akka.projection.ProjectionContext;
import akka.projection.ProjectionId;
import akka.projection.RunningProjection;
import akka.projection.eventsourced.javadsl.EventSourcedProvider;
import akka.projection.javadsl.Handler;
import akka.projection.javadsl.SourceProvider;
import akka.stream.javadsl.Flow;
import akka.stream.javadsl.FlowWithContext;
import akka.stream.javadsl.Source;
import io.tidemark.entities.JournalQueries;
import io.tidemark.entities.Notebook;
import io.tidemark.testkit.TidemarkTestKit;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import scala.jdk.javaapi.FutureConverters;

/** Tests projections that are stopped, shut down or stuck, and where they continue afterwards. */
@Tag("long")
class StoppedProjectionTest {
  @RegisterExtension
  private static final TidemarkTestKit TIDEMARK =
      TidemarkTestKit.singleNode()
          .withSettings("include required(classpath(\"tidemark-journal.conf\"))");

  private static final Duration SOON = Duration.ofMillis(20);
  private static final CompletionStage<Done> DONE = CompletableFuture.completedFuture(Done.done());

  private final List<String> seen = new CopyOnWriteArrayList<>();
  private ActorSystem<Void> system = TIDEMARK.node(1);
  private RunningProjections projections = new RunningProjections(system);

  @AfterEach
  void stopProjections() {
    projections.stopAll();
  }

  private void write(String type, Object... events) {
    Notebook.of(system, type + "|1", "", "").write(events);
  }

  private static ProjectionId idOf(String name) {
    return ProjectionId.of(name, "0");
  }

  private SourceProvider<Offset, EventEnvelope<String>> eventsOf(String type) {
    return EventSourcedProvider.eventsBySlices(system, IDENTIFIER, type, 0, 1023);
  }

  private Projection<?> recording(String type) {
    return TidemarkProjection.atLeastOnce(
        idOf(type), eventsOf(type), () -> handler(it -> seen.add(it.event())));
  }

  private static CompletionStage<Done> stop(RunningProjection running) {
    return FutureConverters.asJava(running.stop());
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void a_stop_between_two_retries_does_not_skip_the_event(boolean isGrouped) {
    String type = "Retried" + isGrouped;
    write(type, "paid");
    AtomicInteger attempts = new AtomicInteger();
    Consumer<Object> failing =
        input -> {
          attempts.incrementAndGet();
          throw new IllegalStateException("planted");
        };
    var retries = HandlerRecoveryStrategy.retryAndSkip(Integer.MAX_VALUE, SOON);
    projections.start(
        isGrouped
            ? TidemarkProjection.groupedWithin(
                    idOf(type), eventsOf(type), () -> handler(failing::accept))
                .withRecoveryStrategy(retries)
            : TidemarkProjection.atLeastOnce(
                    idOf(type), eventsOf(type), () -> handler(failing::accept))
                .withRecoveryStrategy(retries));
    eventually().until(() -> attempts.get() > 1);

    projections.stopAll();

    projections.start(recording(type));
    eventually().until(() -> seen, List.of("paid")::equals);
  }

  @Test
  void stopping_an_at_most_once_projection_neither_loses_nor_repeats_an_event() {
    List<String> events = IntStream.range(0, 200).mapToObj(it -> "e" + it).toList();
    write("Once", events.toArray());
    var projection =
        TidemarkProjection.atMostOnce(
            idOf("Once"), eventsOf("Once"), () -> handler(it -> seen.add(it.event())));

    for (int run = 0; run < 5; run++) {
      int expected = Math.min(seen.size() + 1, events.size());
      RunningProjection running = projection.run(system);
      eventually().until(() -> seen.size() >= expected);
      result(stop(running));
    }

    projections.start(projection);
    eventually().until(() -> seen.contains("e199"));
    assertEquals(events, seen);
  }

  @Test
  void a_shutdown_stops_a_projection_before_the_services_of_its_handler_so_no_event_is_skipped() {
    write("Shutdown", "first", "second", "third");
    CompletableFuture<Done> isHandling = new CompletableFuture<>();
    CompletableFuture<Done> service = new CompletableFuture<>();
    projections.start(
        TidemarkProjection.atLeastOnce(
                idOf("Shutdown"),
                eventsOf("Shutdown"),
                () ->
                    Handler.fromFunction(
                        envelope -> {
                          isHandling.complete(Done.done());
                          return service;
                        }))
            .withSaveOffset(1, SOON)
            .withRecoveryStrategy(HandlerRecoveryStrategy.skip()));
    result(isHandling);
    CoordinatedShutdown.get(system)
        .addTask(
            CoordinatedShutdown.PhaseServiceStop(),
            "close-service",
            () -> {
              service.completeExceptionally(new IllegalStateException("closed"));
              // The journal stays available for a projection that would still save its offset.
              return new CompletableFuture<Done>()
                  .completeOnTimeout(Done.done(), 1, TimeUnit.SECONDS);
            });

    TIDEMARK.stop(1);
    TIDEMARK.restart(1);
    TIDEMARK.awaitReady(1);

    system = TIDEMARK.node(1);
    projections = new RunningProjections(system);
    projections.start(recording("Shutdown"));
    eventually().until(() -> seen, List.of("first", "second", "third")::equals);
  }

  @Test
  void stopping_a_failed_projection_returns_the_failure_as_akkas_test_kit_expects() {
    write("Failed", "a");
    CompletableFuture<Done> handlerStopped = new CompletableFuture<>();
    RunningProjection running =
        TidemarkProjection.atLeastOnce(
                idOf("Failed"),
                eventsOf("Failed"),
                () ->
                    new Handler<EventEnvelope<String>>() {
                      @Override
                      public CompletionStage<Done> process(EventEnvelope<String> envelope) {
                        throw new IllegalStateException("planted");
                      }

                      @Override
                      public CompletionStage<Done> stop() {
                        handlerStopped.complete(Done.done());
                        return DONE;
                      }
                    })
            .withRestartBackoff(Duration.ZERO, Duration.ZERO, 0, 0)
            .run(system);
    result(handlerStopped);

    assertMessageContains(failureOf(stop(running)), "planted");
  }

  @Test
  void each_restart_after_a_failure_creates_one_new_handler() {
    write("Recreated", "a");
    AtomicInteger handlers = new AtomicInteger();

    projections.start(
        TidemarkProjection.atLeastOnce(
                idOf("Recreated"),
                eventsOf("Recreated"),
                () -> {
                  int number = handlers.incrementAndGet();
                  return handler(
                      envelope -> {
                        seen.add("handler " + number);
                        if (seen.size() < 3) {
                          throw new IllegalStateException("planted");
                        }
                      });
                })
            .withRestartBackoff(SOON, SOON, 0));

    eventually().until(() -> seen.size() == 3);
    assertEquals(List.of("handler 1", "handler 2", "handler 3"), seen);
  }

  @Test
  void a_provider_that_ignores_its_stored_offset_starts_where_it_has_asked_to() {
    write("Ignoring", "a");
    var ignoring =
        new QueryProvider<EventEnvelope<String>>(
            stored ->
                JournalQueries.get(system).eventsBySlices("Ignoring", 0, 1023, Offset.noOffset()),
            EventEnvelope::offset);
    var projection =
        TidemarkProjection.atMostOnce(
            idOf("Ignoring"), ignoring, () -> handler(it -> seen.add(it.event())));
    projections.start(projection);
    eventually().until(() -> seen.contains("a"));
    projections.stopAll();

    projections.start(projection);

    eventually().until(() -> seen.equals(List.of("a", "a")));
  }

  @Test
  void a_provider_that_asks_for_its_offset_before_each_poll_receives_the_last_saved_one() {
    var polling =
        new SourceProvider<Long, Long>() {
          @Override
          public CompletionStage<Source<Long, NotUsed>> source(
              Supplier<CompletionStage<Optional<Long>>> stored) {
            return CompletableFuture.completedFuture(
                Source.repeat("poll")
                    .throttle(1, Duration.ofMillis(20))
                    .mapAsync(1, poll -> stored.get())
                    .map(last -> last.orElse(0L) + 1));
          }

          @Override
          public Long extractOffset(Long element) {
            return element;
          }

          @Override
          public long extractCreationTime(Long element) {
            return 0;
          }
        };

    projections.start(
        TidemarkProjection.atMostOnce(
            idOf("Polling"), polling, () -> handler(it -> seen.add("element " + it))));

    eventually().until(() -> seen.contains("element 3"));
  }

  @Test
  void the_status_names_the_event_at_which_a_handler_is_stuck_until_the_handler_completes() {
    write("Stuck", "a");
    CompletableFuture<Done> response = new CompletableFuture<>();
    var flow = FlowWithContext.<EventEnvelope<String>, ProjectionContext>create();
    projections.start(
        TidemarkProjection.atLeastOnce(
            idOf("Idle"), eventsOf("Stuck"), () -> handler(it -> seen.add("idle"))));
    eventually().until(() -> seen.size() == 1);

    projections.start(
        TidemarkProjection.atLeastOnce(
            idOf("Single"), eventsOf("Stuck"), () -> Handler.fromFunction(it -> response)));
    projections.start(
        TidemarkProjection.groupedWithin(
            idOf("Group"), eventsOf("Stuck"), () -> Handler.fromFunction(it -> response)));
    projections.start(
        TidemarkProjection.atLeastOnceFlow(
            idOf("Flow"), eventsOf("Stuck"), flow.mapAsync(1, it -> response)));
    projections.start(
        TidemarkProjection.atLeastOnce(
            idOf("Start"),
            eventsOf("Unwritten"),
            () ->
                new Handler<EventEnvelope<String>>() {
                  @Override
                  public CompletionStage<Done> start() {
                    return response;
                  }

                  @Override
                  public CompletionStage<Done> process(EventEnvelope<String> envelope) {
                    return DONE;
                  }
                }));

    eventually()
        .atMost(Duration.ofMinutes(2))
        .untilAsserted(
            () ->
                assertThat(projections.failures())
                    .contains("'Single'", "'Group'", "'Flow'", "its start()"));
    assertThat(projections.failures())
        .contains(
            "has not completed event 1 of Stuck|1", "the group that begins with event 1 of Stuck|1")
        .doesNotContain("Idle");
    response.complete(Done.done());
    eventually()
        .until(projections::failures, it -> !it.contains("Stuck") && !it.contains("start()"));
  }

  /** Completing such a stream would discard the event, just as if it had been filtered out. */
  @Test
  void an_event_that_a_flow_or_a_provider_holds_back_is_reported_and_its_offset_stays_unsaved() {
    Notebook entity = Notebook.of(system, "Provided|1", "", "").write("a");
    startWithProvider("Provider", events -> events.statefulMapConcat(() -> inPairs()));
    var flow =
        Flow.<Pair<EventEnvelope<String>, ProjectionContext>>create()
            .statefulMapConcat(() -> inPairs())
            .map(
                it -> {
                  seen.add("Flow " + it.first().event());
                  return Pair.create(Done.done(), it.second());
                });
    projections.start(
        TidemarkProjection.atLeastOnceFlow(
            idOf("Pairs"), eventsOf("Provided"), FlowWithContext.fromPairs(flow)));

    eventually()
        .atMost(Duration.ofMinutes(3))
        .pollInterval(Duration.ofSeconds(1))
        .until(projections::failures, it -> it.contains("'Pairs'") && it.contains("'Provider'"));
    entity.write("b");

    eventually().until(() -> seen.size() == 4);
    assertThat(seen).containsExactlyInAnyOrder("Flow a", "Flow b", "Provider a", "Provider b");
    eventually()
        .until(projections::failures, it -> !it.contains("'Pairs'") && !it.contains("'Provider'"));
  }

  /** Returns a stage that holds each odd element back until the next one arrives. */
  private static <T> akka.japi.function.Function<T, Iterable<T>> inPairs() {
    List<T> held = new ArrayList<>();
    return element -> {
      held.add(element);
      return held.size() % 2 == 0
          ? List.copyOf(held.subList(held.size() - 2, held.size()))
          : List.of();
    };
  }

  private void startWithProvider(
      String name, UnaryOperator<Source<EventEnvelope<String>, NotUsed>> stages) {
    var provider =
        new QueryProvider<EventEnvelope<String>>(
            stored ->
                stages.apply(
                    JournalQueries.get(system)
                        .eventsBySlices("Provided", 0, 1023, stored.orElse(Offset.noOffset()))),
            EventEnvelope::offset);
    projections.start(
        TidemarkProjection.atLeastOnce(
            idOf(name), provider, () -> handler(it -> seen.add(name + " " + it.event()))));
  }
}
