package io.tidemark.recipes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import akka.Done;
import akka.NotUsed;
import akka.actor.typed.ActorSystem;
import akka.actor.typed.Behavior;
import akka.actor.typed.javadsl.Behaviors;
import akka.stream.javadsl.Sink;
import akka.stream.javadsl.Source;
import io.tidemark.client.Consumer;
import io.tidemark.client.ConsumerSettings;
import io.tidemark.client.Subscriptions;
import io.tidemark.client.TidemarkClient;
import io.tidemark.client.TopicPartition;
import io.tidemark.cluster.Tidemark;
import io.tidemark.machines.Command;
import io.tidemark.machines.Effect;
import io.tidemark.machines.Effects;
import io.tidemark.machines.MachineRef;
import io.tidemark.machines.MachineSet;
import io.tidemark.machines.MachineType;
import io.tidemark.machines.Machines;
import io.tidemark.machines.Query;
import io.tidemark.serialization.Deserializer;
import io.tidemark.testkit.MachineTestKit;
import io.tidemark.testkit.TidemarkTestKit;
import java.time.Duration;
import java.time.LocalTime;
import java.time.ZoneOffset;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.pcollections.HashTreePMap;
import org.pcollections.PMap;

/** The examples of docs/state-machines.md. */
class StateMachinesExamplesTest {
  @RegisterExtension static final TidemarkTestKit TIDEMARK = TidemarkTestKit.singleNode();

  record Add(long amount) implements Command<Long, Long> {}

  record GetTotal() implements Query<Long, Long> {}

  record Added(long amount) {}

  static final class Counter {
    static final MachineType<Added, Long> TYPE =
        MachineType.<Added, Long>of("counter", 0L)
            .onCommand(Add.class, Counter::onAdd)
            .onEvent(Added.class, Counter::onAdded)
            .onQuery(GetTotal.class, Counter::onGetTotal);

    static Effect<Added, Long, Long> onAdd(Long total, Add command, Effects<Added, Long> effects) {
      return effects.persist(new Added(command.amount())).thenReply(newTotal -> newTotal);
    }

    static Long onAdded(Long total, Added event) {
      return total + event.amount();
    }

    static Long onGetTotal(Long total, GetTotal query) {
      return total;
    }
  }

  record Reserve(int bike, String rider) implements Command<Station, ReserveResult> {}

  record Release(int bike, String rider) implements Command<Station, ReleaseResult> {}

  enum ReserveResult {
    RESERVED,
    ALREADY_RESERVED
  }

  enum ReleaseResult {
    RELEASED,
    NO_SUCH_RESERVATION
  }

  sealed interface Event {}

  record Reserved(int bike, String rider) implements Event {}

  record Released(int bike) implements Event {}

  record Station(PMap<Integer, String> riderByBike) {
    static final Duration RESERVATION_TIME = Duration.ofMinutes(15);

    static final MachineType<Event, Station> TYPE =
        MachineType.<Event, Station>of("station", new Station(HashTreePMap.empty()))
            .onCommand(Reserve.class, Station::onReserve)
            .onCommand(Release.class, Station::onRelease)
            .onEvent(Reserved.class, Station::onReserved)
            .onEvent(Released.class, Station::onReleased)
            .withPartitions(1)
            .withEventRetention(Duration.ofDays(1));

    Effect<Event, Station, ReserveResult> onReserve(
        Reserve command, Effects<Event, Station> effects) {
      if (riderByBike.containsKey(command.bike())) {
        return effects.reply(ReserveResult.ALREADY_RESERVED);
      }
      Release release = new Release(command.bike(), command.rider());
      return effects
          .persist(new Reserved(command.bike(), command.rider()))
          .startTimer(timerKey(command.bike()), release, RESERVATION_TIME)
          .thenReply(station -> ReserveResult.RESERVED);
    }

    Effect<Event, Station, ReleaseResult> onRelease(
        Release command, Effects<Event, Station> effects) {
      if (!command.rider().equals(riderByBike.get(command.bike()))) {
        return effects.reply(ReleaseResult.NO_SUCH_RESERVATION);
      }
      return effects
          .persist(new Released(command.bike()))
          .cancelTimer(timerKey(command.bike()))
          .thenReply(station -> ReleaseResult.RELEASED);
    }

    Station onReserved(Reserved event) {
      return new Station(riderByBike.plus(event.bike(), event.rider()));
    }

    Station onReleased(Released event) {
      return new Station(riderByBike.minus(event.bike()));
    }

    static String timerKey(int bike) {
      return "bike-" + bike;
    }
  }

  private final ActorSystem<?> system = TIDEMARK.node(1);
  private final CompletableFuture<Long> tokenSeen = new CompletableFuture<>();

  static <T> T await(CompletionStage<T> stage) throws Exception {
    return stage.toCompletableFuture().get(60, TimeUnit.SECONDS);
  }

  @Test
  void the_counter_example_applies_a_command_with_a_repeated_idempotency_key_only_once()
      throws Exception {
    MachineRef<Long> visits = Machines.get(system).init(Counter.TYPE).refFor("visits");

    CompletionStage<Long> afterMyVisit = visits.ask(new Add(1));
    CompletionStage<Long> total = visits.ask(new GetTotal());
    Source<Long, NotUsed> totals = visits.watch(new GetTotal());
    assertEquals(List.of(1L, 1L), List.of(await(afterMyVisit), await(total)));

    for (int attempt = 0; attempt < 2; attempt++) {
      CompletionStage<Long> newTotal = visits.ask(new Add(5), "request-4711");
      assertEquals(6, await(newTotal));
    }
    assertEquals(6, await(totals.runWith(Sink.head(), system)));
  }

  @Tag("long")
  @Test
  void a_reservation_is_never_overwritten() {
    MachineTestKit.simulate(Station.TYPE, this::randomCommand, this::noBikeChangesItsRider);
  }

  private Command<Station, ?> randomCommand(Random random) {
    // With few bikes and riders, commands often compete for the same bike.
    int bike = random.nextInt(3);
    String rider = "rider-" + random.nextInt(3);
    return random.nextBoolean() ? new Reserve(bike, rider) : new Release(bike, rider);
  }

  private boolean noBikeChangesItsRider(Station before, Station after) {
    return before.riderByBike().keySet().stream()
        .filter(after.riderByBike()::containsKey)
        .allMatch(bike -> before.riderByBike().get(bike).equals(after.riderByBike().get(bike)));
  }

  @Test
  void a_consumer_of_the_state_machine_topic_decodes_only_the_persisted_events() throws Exception {
    TidemarkClient tidemark = Tidemark.get(system).client();
    MachineSet<Event, Station> stations = Machines.get(system).init(Station.TYPE);

    Source<Event, Consumer.Control> events =
        Consumer.plainSource(
                ConsumerSettings.create(
                    tidemark, Deserializer.byteBuffer(), Deserializer.byteBuffer()),
                Subscriptions.assignmentFromEarliest(new TopicPartition(Station.TYPE.topic(), 0)))
            .mapConcat(
                record -> stations.eventOf(record.value(), record.headers()).stream().toList());
    MachineRef<Station> harbour = stations.refFor("harbour");
    assertEquals(ReserveResult.RESERVED, await(harbour.ask(new Reserve(7, "Ada"))));
    assertEquals(ReserveResult.ALREADY_RESERVED, await(harbour.ask(new Reserve(7, "Ben"))));
    assertEquals(ReleaseResult.NO_SUCH_RESERVATION, await(harbour.ask(new Release(7, "Ben"))));
    assertEquals(ReleaseResult.RELEASED, await(harbour.ask(new Release(7, "Ada"))));

    assertEquals(
        List.of(new Reserved(7, "Ada"), new Released(7)),
        await(events.take(2).runWith(Sink.seq(), system)));
  }

  @Test
  void
      conditional_map_writes_need_the_current_revision_and_revisions_are_not_reused_after_a_removal()
          throws Exception {
    ReplicatedMap<String> owners = ReplicatedMap.of(Machines.get(system), "owners", String.class);
    String key = "tidemark.example";

    CompletionStage<OptionalLong> created = owners.putIfAbsent(key, "Ada");
    CompletionStage<OptionalLong> transferred =
        created.thenCompose(
            revision -> {
              if (revision.isEmpty()) {
                // The domain already had an owner, so there is nothing to transfer.
                return CompletableFuture.completedFuture(OptionalLong.empty());
              }
              return owners.compareAndSet(key, revision.getAsLong(), "Ben");
            });
    Source<Optional<Versioned<String>>, NotUsed> changes = owners.watch(key);
    long first = await(created).orElseThrow();
    long second = await(transferred).orElseThrow();
    assertEquals(OptionalLong.empty(), await(owners.putIfAbsent(key, "Cy")));
    assertEquals(OptionalLong.empty(), await(owners.compareAndSet(key, first, "Cy")));
    assertFalse(await(owners.remove(key, first)));
    assertEquals(Optional.of(new Versioned<>("Ben", second)), await(owners.getLocal(key)));

    var removal = changes.filter(Optional::isEmpty).runWith(Sink.head(), system);
    assertTrue(await(owners.remove(key, second)));
    await(removal);
    assertFalse(await(owners.remove(key)));
    assertEquals(OptionalLong.empty(), await(owners.compareAndSet(key, second, "Cy")));
    assertThat(await(owners.put(key, "Ada"))).isGreaterThan(second);

    assertThrows(IllegalArgumentException.class, () -> owners.compareAndSet(key, -1, "Cy"));
    ReplicatedMap<Long> again = ReplicatedMap.of(Machines.get(system), "owners", Long.class);
    var failure = assertThrows(ExecutionException.class, () -> await(again.get(key)));
    assertTrue(
        failure.getMessage().contains("cannot deserialize the value of key"), failure::toString);
  }

  private CompletionStage<Done> writeReport(long token) {
    tokenSeen.complete(token);
    return CompletableFuture.completedFuture(Done.done());
  }

  @Test
  void a_lock_passes_to_the_next_waiter_with_an_increasing_fencing_token() throws Exception {
    Locks locks = Locks.get(system);

    FencedLock lock = locks.acquire("report", Duration.ofSeconds(10));
    CompletionStage<Done> reportWritten =
        lock.granted()
            .thenCompose(fencingToken -> writeReport(fencingToken))
            .whenComplete((done, failure) -> lock.release());
    await(reportWritten);
    await(lock.ended());
    await(lock.release());
    assertFalse(lock.isHeld());

    // No renewal is due within this test, so only the watch can wake the waiter up.
    FencedLock second = await(locks.tryAcquire("report", Duration.ofHours(1))).orElseThrow();
    FencedLock withdrawn = locks.acquire("report", Duration.ofHours(1));
    FencedLock third = locks.acquire("report", Duration.ofHours(1));
    assertEquals(Optional.empty(), await(locks.tryAcquire("report", Duration.ofHours(1))));
    LockHolder holder = await(locks.holder("report")).orElseThrow();
    assertEquals(system.address().toString(), holder.address());
    assertEquals(second.token(), holder.token());
    assertThat(second.isHeld()).isTrue();
    assertThat(second.token()).isGreaterThan(await(tokenSeen));
    assertThat(third.isHeld()).isFalse();
    await(withdrawn.release());
    assertThrows(ExecutionException.class, () -> await(withdrawn.granted()));

    second.release();
    assertThat(await(third.granted())).isGreaterThan(second.token());
    await(third.release());
    assertEquals(Optional.empty(), await(locks.holder("report")));
  }

  private Behavior<String> createImporter(FencedLock lock) {
    tokenSeen.complete(lock.token());
    return Behaviors.ignore();
  }

  @Test
  void the_leader_election_and_scheduled_job_examples_start_and_stop_and_release_the_election_lock()
      throws Exception {
    Locks locks = Locks.get(system);
    LeaderElection election =
        LeaderElection.start(locks, "importer", Duration.ofSeconds(10), this::createImporter);
    ScheduledJob job =
        ScheduledJob.start(
            locks,
            "report",
            Schedule.dailyAt(LocalTime.of(3, 0), ZoneOffset.UTC),
            run -> writeReport(run.lock().token()));
    await(tokenSeen);

    await(election.stop());
    await(job.stop());
    assertEquals(Optional.empty(), await(locks.holder("importer")));
  }
}
