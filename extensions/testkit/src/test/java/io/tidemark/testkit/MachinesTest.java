package io.tidemark.testkit;

import static io.tidemark.testkit.internal.nodes.InProcessNodes.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import akka.actor.typed.ActorRef;
import akka.actor.typed.Props;
import akka.actor.typed.javadsl.Behaviors;
import akka.pattern.StatusReply;
import akka.stream.javadsl.Sink;
import akka.stream.javadsl.Source;
import io.tidemark.client.TidemarkAdmin;
import io.tidemark.client.TopicException;
import io.tidemark.cluster.internal.hosting.Services;
import io.tidemark.cluster.internal.node.Node;
import io.tidemark.common.ErrorCode;
import io.tidemark.machines.Command;
import io.tidemark.machines.MachineException;
import io.tidemark.machines.MachineRef;
import io.tidemark.machines.MachineSet;
import io.tidemark.machines.MachineType;
import io.tidemark.machines.Machines;
import io.tidemark.machines.Query;
import io.tidemark.machines.internal.core.MachinesStatus;
import io.tidemark.recipes.ReplicatedMap;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.pcollections.HashTreePMap;
import org.pcollections.PMap;

/** Machines on three real nodes. The simulator checks their rules under many more faults. */
class MachinesTest {
  @RegisterExtension static final TidemarkTestKit TIDEMARK = TidemarkTestKit.threeNodes();

  record Add(long n) implements Command<Long, Long> {}

  record AddLater(long n, Duration delay) implements Command<Long, Boolean> {}

  record Fail(boolean withError) implements Command<Long, Long> {}

  record Block() implements Command<Long, Boolean> {}

  record Get() implements Query<Long, Long> {}

  record Added(long n) {}

  record Note(String text) {}

  record Notes(PMap<Integer, Note> all) {}

  record Put(int number, Note note) implements Command<Notes, Optional<Note>> {}

  record Count() implements Query<Notes, Integer> {}

  private static final CountDownLatch BLOCKED = new CountDownLatch(1);
  private static final CountDownLatch RELEASED = new CountDownLatch(1);
  private static final MachineType<Added, Long> COUNTER = counter("counter");

  private static MachineType<Added, Long> counter(String name) {
    return MachineType.<Added, Long>of(name, 0L)
        .withPartitions(1)
        .onCommand(
            Add.class,
            (sum, add, effect) -> effect.persist(new Added(add.n())).thenReply(now -> now))
        .onCommand(
            AddLater.class,
            (sum, add, effect) ->
                effect
                    .none()
                    .startTimer("add", new Add(add.n()), add.delay())
                    .thenReply(now -> true))
        .onCommand(
            Fail.class,
            (sum, fail, effect) -> effect.persist(new Added(1)).thenReply(now -> fail(fail)))
        .onCommand(Block.class, (sum, block, effect) -> effect.reply(block()))
        .onQuery(Get.class, (sum, get) -> sum)
        .onEvent(Added.class, (sum, added) -> sum + added.n());
  }

  private static long fail(Fail how) {
    if (how.withError()) {
      throw new StackOverflowError("as the test says");
    }
    throw new IllegalStateException("as the test says");
  }

  private static boolean block() {
    BLOCKED.countDown();
    try {
      return RELEASED.await(2, TimeUnit.MINUTES);
    } catch (InterruptedException e) {
      throw new IllegalStateException(e);
    }
  }

  private static <S> MachineSet<?, S> on(int node, MachineType<?, S> type) {
    return Machines.get(TIDEMARK.node(node)).init(type);
  }

  private static <S> MachineSet<?, S> everywhere(MachineType<?, S> type) {
    on(2, type);
    on(3, type);
    return on(1, type);
  }

  private static MachinesStatus status(int node, MachineType<?, ?> type) {
    return Services.of(Node.of(TIDEMARK.node(node))).standbys().status().stream()
        .filter(it -> it.topic().equals(type.topic()))
        .map(it -> (MachinesStatus) it.state())
        .findFirst()
        .orElseThrow();
  }

  private static MachineException failureOf(CompletionStage<?> call) {
    return assertInstanceOf(MachineException.class, await(call.handle((it, e) -> e)).getCause());
  }

  private static List<Long> addAll(MachineRef<Long> counter, int count) {
    return await(
        Source.repeat(new Add(1))
            .take(count)
            .via(counter.flow(100))
            .runWith(Sink.seq(), TIDEMARK.system()));
  }

  private static List<String> all(Source<String, ?> ids) {
    return await(ids.runWith(Sink.seq(), TIDEMARK.system()));
  }

  @Test
  @Tag("long")
  void a_map_lists_its_keys_by_prefix() {
    IntStream.of(1, 2, 3)
        .forEach(it -> ReplicatedMap.of(Machines.get(TIDEMARK.node(it)), "listed", String.class));
    var map =
        ReplicatedMap.of(
            Machines.connect(TIDEMARK.system(), TIDEMARK.addresses()), "listed", String.class);
    assertEquals(List.of(), all(map.keys("")));

    List.of("b/2", "c", "b/10", "a", "b/", "b/3").forEach(it -> await(map.put(it, "")));
    await(map.remove("b/3"));

    assertEquals(List.of("b/", "b/10", "b/2"), all(map.keys("b/")));
    assertEquals(1, await(TIDEMARK.client().describeTopic(map.topic())).partitions().size());
  }

  @Test
  @Tag("long")
  void
      a_list_added_in_a_rolling_upgrade_is_backfilled_and_paged_correctly_despite_passivation_and_failover() {
    var old = counter("listed").withPartitions(2).withMaxInMemory(5);
    var type = old.withVersion(2).withList("odd", it -> it % 2 == 1);
    var deployed = new AtomicReference<>(old);
    List<String> ids = IntStream.range(1_000, 2_000).mapToObj(it -> it + "x".repeat(900)).toList();
    try (var nodes =
        TidemarkTestKit.threeNodes()
            .onStart((id, it) -> Machines.get(it).init(deployed.get()))
            .start()) {
      MachineSet<?, Long> set = Machines.connect(nodes.system(), nodes.addresses()).init(type);
      await(
          Source.from(ids).mapAsync(100, it -> set.refFor(it).ask(new Add(1))).run(nodes.system()));
      assertEquals(
          ErrorCode.MACHINE_UNAVAILABLE,
          failureOf(set.list("odd").run(nodes.system()).thenApply(it -> it)).error());
      deployed.set(type);
      for (int node = 1; node <= 3; node++) {
        nodes.stop(node);
        nodes.restart(node);
        nodes.awaitInSync(type.topic());
      }
      polling()
          .atMost(Duration.ofMinutes(1))
          .ignoreExceptions()
          .until(() -> all(set.list("odd")).equals(ids));

      CompletableFuture<Void> reached = new CompletableFuture<>();
      CompletableFuture<Void> killed = new CompletableFuture<>();
      var rest =
          set.list("odd", "1", ids.get(9))
              .mapAsync(
                  1,
                  id -> {
                    reached.complete(null);
                    return killed.thenApply(done -> id);
                  })
              .runWith(Sink.seq(), nodes.system());
      await(reached);
      await(set.refFor(ids.get(999)).ask(new Add(1)));
      nodes.kill(nodes.leader(type, ids.get(999)));
      killed.complete(null);

      assertThat(await(rest)).isEqualTo(ids.subList(10, 999));
    }
  }

  @Test
  void commands_from_any_node_or_an_external_client_are_visible_to_later_local_and_leader_reads() {
    everywhere(COUNTER);
    MachineRef<Long> outside =
        Machines.connect(TIDEMARK.system(), TIDEMARK.addresses()).init(COUNTER).refFor("visits");

    for (int node = 1; node <= 3; node++) {
      MachineRef<Long> visits = on(node, COUNTER).refFor("visits");
      assertEquals(2L * node - 1, await(visits.ask(new Add(1))));
      assertEquals(2L * node - 1, await(visits.askLocal(new Get())));
      assertEquals(2L * node, await(outside.ask(new Add(1))));
      assertEquals(2L * node, await(visits.askLocal(new Get(), outside.position())));
      assertEquals(2L * node, await(on(node % 3 + 1, COUNTER).refFor("visits").ask(new Get())));
    }
    assertEquals(0, await(outside.ask(new Add(-6))));
    assertEquals(0, await(outside.ask(new Get())));
  }

  @Test
  void a_query_sees_the_earlier_commands_of_its_caller_and_tell_delivers_replies_in_order() {
    MachineRef<Long> counter = everywhere(COUNTER).refFor("told");
    List<Long> replies = new CopyOnWriteArrayList<>();
    ActorRef<StatusReply<Long>> actor =
        TIDEMARK
            .system()
            .systemActorOf(
                Behaviors.<StatusReply<Long>>receiveMessage(
                    reply -> {
                      replies.add(reply.getValue());
                      return Behaviors.same();
                    }),
                "replies",
                Props.empty());

    IntStream.range(0, 3).forEach(i -> counter.tell(new Add(1), actor));

    assertEquals(3, await(counter.ask(new Get())));
    polling().until(() -> replies.equals(List.of(1L, 2L, 3L)));
  }

  /** Awaitility's default limit of 10 s is too short for three nodes on a busy host. */
  private static ConditionFactory polling() {
    return Awaitility.await().pollDelay(Duration.ZERO).atMost(Duration.ofMinutes(1));
  }

  @Test
  void repeating_an_idempotency_key_from_another_node_returns_the_original_reply() {
    assertEquals(5, await(everywhere(COUNTER).refFor("paid").ask(new Add(5), "order-1")));

    assertEquals(5, await(on(2, COUNTER).refFor("paid").ask(new Add(5), "order-1")));
    assertEquals(10, await(on(2, COUNTER).refFor("paid").ask(new Add(5), "order-2")));
  }

  @Test
  void reusing_an_idempotency_key_for_a_different_command_is_rejected_until_the_key_expires() {
    MachineRef<Long> kept = everywhere(COUNTER).refFor("refund");
    MachineRef<Long> brief =
        everywhere(counter("brief").withIdempotencyRetention(Duration.ofMillis(1)))
            .refFor("refund");
    await(kept.ask(new Add(30), "order-1"));
    await(brief.ask(new Add(30), "order-1"));

    assertEquals(
        ErrorCode.IDEMPOTENCY_KEY_REUSED, failureOf(kept.ask(new Add(-10), "order-1")).error());
    polling().ignoreExceptions().until(() -> await(brief.ask(new Add(-10), "order-1")) == 20);
  }

  @Test
  void a_watch_emits_the_state_change_caused_by_a_timer() {
    MachineRef<Long> counter = everywhere(COUNTER).refFor("watched");
    List<Long> seen = new CopyOnWriteArrayList<>();
    var watch = counter.watch(new Get()).take(2).runForeach(seen::add, TIDEMARK.system());
    polling().until(() -> !seen.isEmpty());

    await(counter.ask(new AddLater(7, Duration.ofMillis(20))));

    await(watch);
    assertEquals(List.of(0L, 7L), seen);
  }

  @Test
  void
      a_throwing_handler_fails_only_its_command_with_an_error_that_names_the_command_and_state_machine() {
    MachineRef<Long> counter = everywhere(COUNTER).refFor("faulty");

    for (boolean withError : List.of(false, true)) {
      MachineException failure = failureOf(counter.ask(new Fail(withError)));

      assertEquals(ErrorCode.HANDLER_FAILED, failure.error());
      assertFalse(failure.isOutcomeUnknown());
      assertTrue(
          failure
              .getMessage()
              .matches("Fail to state machine 'faulty' of type 'counter' .*as the test says.*"),
          failure::getMessage);
    }
    assertEquals(1, await(counter.ask(new Add(1))));
  }

  @Test
  @Tag("long")
  void
      a_blocking_handler_times_out_later_commands_with_an_unknown_outcome_but_does_not_affect_other_types()
          throws Exception {
    MachineRef<Long> blocking = everywhere(counter("blocking")).refFor("a");
    await(blocking.ask(new Add(1)));

    CompletionStage<Boolean> blocked = blocking.ask(new Block());
    assertTrue(BLOCKED.await(1, TimeUnit.MINUTES));
    // On a busy host the timeout can expire before the command is sent, which is a known outcome.
    MachineException late =
        polling()
            .until(
                () -> failureOf(blocking.withTimeout(Duration.ofMillis(200)).ask(new Add(1))),
                failure ->
                    failure.isOutcomeUnknown() || failure.error() != ErrorCode.REQUEST_TIMED_OUT);

    assertEquals(ErrorCode.REQUEST_TIMED_OUT, late.error());
    assertTrue(late.isOutcomeUnknown());
    assertEquals(1, await(everywhere(COUNTER).refFor("beside").ask(new Add(1))));
    RELEASED.countDown();
    assertTrue(await(blocked));
  }

  @Test
  @Tag("long")
  void idle_machines_are_passivated_and_reloaded_from_the_log() {
    int count = Integer.getInteger("tidemark.machines.count", 300);
    MachineType<Added, Long> many = counter("many").withMaxInMemory(Math.max(10, count / 100));
    MachineSet<?, Long> set = everywhere(many);

    for (long round = 1; round <= 2; round++) {
      long expected = round;
      int called = round == 1 ? count : Math.min(count, 20_000);
      long began = System.nanoTime();
      int right =
          Source.range(1, called)
              .mapAsync(
                  2_000,
                  id -> set.refFor("m" + id).ask(new Add(id)).thenApply(it -> it == expected * id))
              .runFold(0, (sum, isRight) -> sum + (isRight ? 1 : 0), TIDEMARK.system())
              .toCompletableFuture()
              .join();
      assertEquals(called, right);
      System.out.printf("%s machines in %s ms%n", called, (System.nanoTime() - began) / 1_000_000);
    }

    for (int node = 1; node <= 3; node++) {
      int id = node;
      assertEquals(2, await(on(id, many).refFor("m1").ask(new Get())));
      polling().ignoreExceptions().until(() -> status(id, many).machines() == count);
      assertEquals(Math.max(10, count / 100), status(id, many).inMemory());
    }
  }

  @Test
  void a_state_machine_topic_rejects_delete_cleanup_unclean_elections_and_added_partitions() {
    await(everywhere(COUNTER).refFor("any").ask(new Get()));
    TidemarkAdmin admin = TIDEMARK.client().admin();

    for (CompletionStage<?> change :
        List.of(
            admin.alterTopicConfigs(COUNTER.topic(), Map.of("cleanup-policy", "delete"), List.of()),
            admin.alterTopicConfigs(
                COUNTER.topic(), Map.of("unclean-leader-election", "true"), List.of()),
            admin.createPartitions(COUNTER.topic(), 2, List.of()))) {
      assertInstanceOf(TopicException.class, await(change.handle((it, e) -> e)).getCause());
    }
  }

  @Test
  @Tag("long")
  void the_only_node_that_has_started_a_type_leads_its_partitions_and_serves_its_commands() {
    MachineType<Added, Long> type = counter("lonely").withPartitions(3);
    MachineSet<?, Long> set = on(2, type);

    for (int id = 0; id < 12; id++) {
      assertEquals(1, await(set.refFor("m" + id).ask(new Add(1))));
    }
    for (int partition : List.of(0, 1, 2)) {
      polling().untilAsserted(() -> assertEquals(2, TIDEMARK.leader(type.topic(), partition)));
    }
  }

  @Test
  @Tag("long")
  void commands_run_once_and_in_order_while_the_leader_is_killed() {
    MachineType<Added, Long> type = counter("killed");
    await(everywhere(type).refFor("a").ask(new Get()));
    TIDEMARK.awaitInSync(type.topic());
    int leader = TIDEMARK.leader(type.topic(), 0);
    MachineRef<Long> counter = on(leader % 3 + 1, type).refFor("a");

    var sums = CompletableFuture.supplyAsync(() -> addAll(counter, 10_000));
    await(counter.watch(new Get()).filter(it -> it > 0).runWith(Sink.head(), TIDEMARK.system()));
    TIDEMARK.kill(leader);

    assertEquals(LongStream.rangeClosed(1, 10_000).boxed().toList(), await(sums));
    TIDEMARK.restart(leader);
    assertEquals(
        10_000, await(on(leader, type).refFor("a").askLocal(new Get(), counter.position())));
    TIDEMARK.awaitInSync(type.topic());
  }

  @Test
  @Tag("long")
  void
      a_state_larger_than_a_record_is_snapshotted_so_that_the_log_compacts_and_survives_a_follower_restart() {
    MachineType<Put, Notes> type =
        MachineType.<Put, Notes>of("notes", new Notes(HashTreePMap.empty()))
            .withPartitions(1)
            .onCommand(
                Put.class,
                (notes, put, effect) ->
                    effect
                        .persist(put)
                        .thenReply(after -> Optional.ofNullable(notes.all().get(put.number()))))
            .onQuery(Count.class, (notes, count) -> notes.all().size())
            .onEvent(
                Put.class, (notes, put) -> new Notes(notes.all().plus(put.number(), put.note())));
    MachineRef<Notes> notes = everywhere(type).refFor("a");
    Note note = new Note("x".repeat(100_000));
    for (int i = 0; i < 100; i++) {
      assertEquals(
          Optional.of(note).filter(it -> await(notes.ask(new Count())) == 20),
          await(notes.ask(new Put(i % 20, note))));
    }
    polling()
        .atMost(Duration.ofMinutes(1))
        .until(
            () ->
                await(TIDEMARK.client().admin().compact(type.topic())).remainingBytes()
                    < 3 * 7_000_000);

    int follower = TIDEMARK.leader(type.topic(), 0) % 3 + 1;
    TIDEMARK.stop(follower);
    TIDEMARK.restart(follower);
    on(follower, type);

    polling()
        .atMost(Duration.ofMinutes(1))
        .ignoreExceptions()
        .until(() -> status(follower, type).machines() == 1);
    TIDEMARK.awaitInSync(type.topic());
    assertEquals(20, await(on(follower, type).refFor("a").askLocal(new Count())));
    assertEquals(Map.of(), status(follower, type).problems());
  }
}
