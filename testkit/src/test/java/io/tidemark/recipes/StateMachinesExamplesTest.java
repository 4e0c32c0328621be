package io.tidemark.recipes;

import static java.util.concurrent.CompletableFuture.completedFuture;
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
import io.tidemark.machine.Command;
import io.tidemark.machine.MachineRef;
import io.tidemark.machine.MachineSet;
import io.tidemark.machine.MachineType;
import io.tidemark.machine.Machines;
import io.tidemark.machine.Query;
import io.tidemark.serialization.Deserializer;
import io.tidemark.testkit.MachineTestKit;
import io.tidemark.testkit.TidemarkTestKit;
import java.time.Duration;
import java.time.LocalTime;
import java.time.ZoneOffset;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.pcollections.HashTreePMap;
import org.pcollections.PMap;

/** The examples of docs/how-to/state-machines.md. */
class StateMachinesExamplesTest {
  @RegisterExtension static final TidemarkTestKit TIDEMARK = TidemarkTestKit.singleNode();

  record Add(long n) implements Command<Long, Long> {}

  record Get() implements Query<Long, Long> {}

  record Added(long n) {}

  static final MachineType<Added, Long> COUNTER =
      MachineType.<Added, Long>of("counter", 0L)
          .onCommand(
              Add.class,
              (sum, add, effect) -> effect.persist(new Added(add.n())).thenReply(now -> now))
          .onQuery(Get.class, (sum, get) -> sum)
          .onEvent(Added.class, (sum, added) -> sum + added.n());

  record Rent(int bike, String rider) implements Command<Station, Boolean> {}

  record Return(int bike) implements Command<Station, Done> {}

  sealed interface Event {}

  record Rented(int bike, String rider) implements Event {}

  record Returned(int bike) implements Event {}

  record Station(PMap<Integer, String> riders) {}

  static final MachineType<Event, Station> STATION =
      MachineType.<Event, Station>of("station", new Station(HashTreePMap.empty()))
          .onCommand(
              Rent.class,
              (station, rent, effect) ->
                  station.riders().containsKey(rent.bike())
                      ? effect.reply(false)
                      : effect
                          .persist(new Rented(rent.bike(), rent.rider()))
                          .startTimer(
                              "bike-" + rent.bike(), new Return(rent.bike()), Duration.ofHours(2))
                          .thenReply(after -> true))
          .onCommand(
              Return.class,
              (station, back, effect) ->
                  effect
                      .persist(new Returned(back.bike()))
                      .cancelTimer("bike-" + back.bike())
                      .thenReply(after -> Done.done()))
          .onEvent(
              Rented.class,
              (station, it) -> new Station(station.riders().plus(it.bike(), it.rider())))
          .onEvent(Returned.class, (station, it) -> new Station(station.riders().minus(it.bike())))
          .withPartitions(1)
          .withEventRetention(Duration.ofDays(7));

  private final ActorSystem<?> system = TIDEMARK.node(1);
  private final CompletableFuture<Long> tokenSeen = new CompletableFuture<>();

  static <T> T await(CompletionStage<T> stage) throws Exception {
    return stage.toCompletableFuture().get(60, TimeUnit.SECONDS);
  }

  @Test
  void a_counter_counts_and_an_idempotency_key_counts_once() throws Exception {
    MachineRef<Long> visits = Machines.get(system).init(COUNTER).refFor("visits");

    CompletionStage<Long> afterMyVisit = visits.ask(new Add(1));
    CompletionStage<Long> total = visits.ask(new Get());
    Source<Long, NotUsed> totals = visits.watch(new Get());
    assertEquals(List.of(1L, 1L), List.of(await(afterMyVisit), await(total)));

    for (int attempt = 0; attempt < 2; attempt++) {
      CompletionStage<Long> once = visits.ask(new Add(5), "order-4711");
      assertEquals(6, await(once));
    }
    assertEquals(6, await(totals.runWith(Sink.head(), system)));
  }

  @Tag("long")
  @Test
  void a_rented_bike_never_changes_its_rider() {
    MachineTestKit.simulate(
        STATION,
        random ->
            random.nextBoolean()
                ? new Rent(random.nextInt(3), "rider-" + random.nextInt(5))
                : new Return(random.nextInt(3)),
        (before, after) ->
            before.riders().entrySet().stream()
                .allMatch(
                    it ->
                        it.getValue()
                            .equals(after.riders().getOrDefault(it.getKey(), it.getValue()))));
  }

  @Test
  void a_consumer_reads_only_the_events() throws Exception {
    TidemarkClient tidemark = Tidemark.get(system).client();
    MachineSet<Event, Station> stations = Machines.get(system).init(STATION);

    Source<Event, Consumer.Control> events =
        Consumer.plainSource(
                ConsumerSettings.create(
                    tidemark, Deserializer.byteBuffer(), Deserializer.byteBuffer()),
                Subscriptions.assignmentFromEarliest(new TopicPartition(STATION.topic(), 0)))
            .mapConcat(
                record -> stations.eventOf(record.value(), record.headers()).stream().toList());
    assertTrue(await(stations.refFor("harbour").ask(new Rent(7, "Ada"))));
    assertFalse(await(stations.refFor("harbour").ask(new Rent(7, "Ben"))));
    assertEquals(Done.done(), await(stations.refFor("harbour").ask(new Return(7))));

    assertEquals(
        List.of(new Rented(7, "Ada"), new Returned(7)),
        await(events.take(2).runWith(Sink.seq(), system)));
  }

  @Test
  void the_map_writes_only_with_the_current_revision_and_never_repeats_one() throws Exception {
    ReplicatedMap<String> owners = ReplicatedMap.of(Machines.get(system), "owners", String.class);

    CompletionStage<OptionalLong> created = owners.putIfAbsent("tidemark.example", "Ada");
    CompletionStage<OptionalLong> transferred =
        created.thenCompose(
            revision -> owners.compareAndSet("tidemark.example", revision.orElseThrow(), "Ben"));
    Source<Optional<Versioned<String>>, NotUsed> changes = owners.watch("tidemark.example");
    String key = "tidemark.example";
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
    return completedFuture(Done.done());
  }

  @Test
  void a_lock_passes_to_its_waiters_in_order_with_rising_tokens() throws Exception {
    Locks locks = Locks.get(system);

    FencedLock lock = locks.acquire("report", Duration.ofSeconds(10));
    lock.granted()
        .thenCompose(token -> writeReport(token))
        .whenComplete((done, failure) -> lock.release());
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

  private Behavior<String> importer(FencedLock lock) {
    tokenSeen.complete(lock.token());
    return Behaviors.ignore();
  }

  @Test
  void an_election_and_a_job_start_and_stop() throws Exception {
    Locks locks = Locks.get(system);
    LeaderElection election =
        LeaderElection.start(locks, "importer", Duration.ofSeconds(10), lock -> importer(lock));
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
