package io.tidemark.testkit;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import akka.stream.javadsl.Keep;
import akka.stream.javadsl.Sink;
import io.tidemark.client.Consumer;
import io.tidemark.client.ConsumerEvent;
import io.tidemark.client.ConsumerSettings;
import io.tidemark.client.Producer;
import io.tidemark.client.ProducerRecord;
import io.tidemark.client.ProducerSettings;
import io.tidemark.client.Subscriptions;
import io.tidemark.client.Table;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.dispatch.ApplicationDispatcher;
import io.tidemark.machines.Command;
import io.tidemark.machines.MachineException;
import io.tidemark.machines.MachineRef;
import io.tidemark.machines.MachineType;
import io.tidemark.machines.Machines;
import io.tidemark.machines.Query;
import io.tidemark.recipes.Locks;
import io.tidemark.recipes.ReplicatedMap;
import io.tidemark.serialization.Deserializer;
import io.tidemark.serialization.Serializer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.function.Supplier;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** The application's code throws and blocks, and harms only its own call. */
@Tag("long")
class ApplicationCodeTest {
  @RegisterExtension static final TidemarkTestKit NODE = TidemarkTestKit.singleNode();

  enum Fault {
    NONE,
    NOT_IMPLEMENTED,
    OVERSIZED_ARRAY,
    BROKEN_MESSAGE
  }

  record Run(Fault fault) implements Command<Long, Integer> {}

  record RunLater(Fault fault) implements Command<Long, Integer> {}

  record Read(Fault fault) implements Query<Long, Integer> {}

  private static final MachineType<Long, Long> TYPE =
      MachineType.<Long, Long>of("faulty", 0L)
          .withPartitions(1)
          .onCommand(Run.class, (state, it, effect) -> effect.reply(run(it.fault())))
          .onCommand(
              RunLater.class,
              (state, it, effect) ->
                  effect
                      .none()
                      .startTimer(it.fault().name(), new Run(it.fault()), Duration.ofMillis(1))
                      .thenReply(now -> 0))
          .onQuery(Read.class, (state, it) -> run(it.fault()));

  private final Machines machines = Machines.get(NODE.node(1));
  private final MachineRef<Long> machine = machines.init(TYPE).refFor("a");
  private final ProducerSettings<String, String> producing =
      ProducerSettings.create(NODE.client(), Serializer.string(), Serializer.string());
  private final CompletableFuture<Void> gate = new CompletableFuture<>();

  private static int run(Fault fault) {
    return switch (fault) {
      case NONE -> 0;
      case NOT_IMPLEMENTED -> throw new scala.NotImplementedError();
      case OVERSIZED_ARRAY -> new ArrayList<>(Integer.MAX_VALUE).size();
      case BROKEN_MESSAGE ->
          throw new IllegalStateException() {
            @Override
            public String getMessage() {
              throw new StackOverflowError();
            }
          };
    };
  }

  @AfterEach
  void open() {
    gate.complete(null);
  }

  private static <T> T await(CompletionStage<T> stage) throws Exception {
    return stage.toCompletableFuture().get(60, SECONDS);
  }

  private static Throwable failureOf(CompletionStage<?> stage) {
    return assertThrows(ExecutionException.class, () -> await(stage)).getCause();
  }

  private static <V> ConsumerSettings<String, V> consuming(Deserializer<V> values) {
    return ConsumerSettings.create(NODE.client(), Deserializer.string(), values)
        .withOffsetReset(ConsumerSettings.OffsetReset.EARLIEST);
  }

  private ProducerRecord<String, String> written(String topic) throws Exception {
    NODE.createTopic(topic, 1);
    var record = new ProducerRecord<>(topic, "k", "v");
    await(Producer.create(producing).send(record));
    return record;
  }

  /** Repeats the call if it has completed before the callback was added. */
  private void assertCallbackMayBlock(Supplier<CompletionStage<?>> call) throws Exception {
    Thread test = Thread.currentThread();
    Thread blocked = test;
    while (blocked == test) {
      CompletableFuture<Thread> entered = new CompletableFuture<>();
      call.get()
          .whenComplete(
              (value, failure) -> {
                entered.complete(Thread.currentThread());
                if (Thread.currentThread() != test) {
                  gate.join();
                }
              });
      blocked = await(entered);
    }
    assertTrue(blocked.getName().contains(ApplicationDispatcher.ID), blocked.getName());
    await(call.get());
  }

  @Test
  void any_throwable_fails_only_its_command_query_or_timer() throws Exception {
    for (Fault fault :
        List.of(Fault.NOT_IMPLEMENTED, Fault.OVERSIZED_ARRAY, Fault.BROKEN_MESSAGE)) {
      for (var call : List.of(machine.ask(new Run(fault)), machine.ask(new Read(fault)))) {
        assertEquals(ErrorCode.HANDLER_FAILED, ((MachineException) failureOf(call)).error());
      }
      await(machine.ask(new RunLater(fault)));
    }

    Awaitility.await()
        .atMost(60, SECONDS)
        .until(() -> await(machines.parkedWork("faulty").list()).size() == 3);
    assertEquals(0, await(machine.ask(new Run(Fault.NONE))));
  }

  @Test
  void a_blocking_callback_on_a_state_machine_or_lock_request_does_not_block_later_requests()
      throws Exception {
    Locks locks = Locks.get(NODE.node(1));
    Duration day = Duration.ofDays(1);

    assertCallbackMayBlock(() -> machine.ask(new Run(Fault.NONE)));
    assertCallbackMayBlock(() -> machine.askLocal(new Read(Fault.NONE)));
    assertCallbackMayBlock(machines.parkedWork("faulty")::list);
    assertCallbackMayBlock(() -> locks.tryAcquire("a", day));
    assertCallbackMayBlock(() -> locks.acquire("b", day).release());
    assertCallbackMayBlock(() -> locks.forceRelease("c"));
  }

  @Test
  void more_blocking_callbacks_than_threads_can_wait_for_nested_requests_without_a_deadlock()
      throws Exception {
    List<CompletionStage<Integer>> all = new ArrayList<>();
    for (int i = 0; i < 1_100; i++) {
      all.add(
          machine
              .ask(new Run(Fault.NONE))
              .thenApply(it -> machine.ask(new Read(Fault.NONE)).toCompletableFuture().join()));
    }

    for (var each : all) {
      await(each);
    }
  }

  @Test
  void a_blocking_callback_on_a_client_request_does_not_block_later_requests() throws Exception {
    var record = written("stages");
    var producer = Producer.create(producing);
    var transactional = Producer.create(producing.withTransactionalId("stages"));

    assertCallbackMayBlock(() -> producer.send(record));
    assertCallbackMayBlock(producer::flush);
    assertCallbackMayBlock(producer::close);
    assertCallbackMayBlock(() -> transactional.transact(it -> it.send(record)));
    assertCallbackMayBlock(await(NODE.client().reader("stages", 0))::latest);
    assertCallbackMayBlock(NODE.client()::describeCluster);
    assertCallbackMayBlock(NODE.client().admin()::listTopics);
    assertCallbackMayBlock(NODE.client().admin().acls()::list);
    assertCallbackMayBlock(NODE.client().admin().backups()::status);
    try (var table = Table.of(consuming(Deserializer.string()), "stages")) {
      assertCallbackMayBlock(table::caughtUp);
    }
  }

  @Test
  void a_blocking_send_callback_does_not_block_later_records() throws Exception {
    var record = written("callbacks");
    var producer = Producer.create(producing);

    producer.send(record, (written, failure) -> gate.join());

    assertEquals(2, await(producer.send(record)).offset());
  }

  @Test
  void a_consumer_commits_while_its_listener_blocks() throws Exception {
    written("listened");
    CompletableFuture<Void> revoked = new CompletableFuture<>();
    var settings =
        consuming(Deserializer.string())
            .withGroupId("listened")
            .withListener(
                event -> {
                  if (event instanceof ConsumerEvent.Revoked) {
                    revoked.complete(null);
                    gate.join();
                  }
                });
    var running =
        Consumer.committableSource(settings, Subscriptions.topics("listened"))
            .toMat(Sink.queue(), Keep.both())
            .run(NODE.system());
    var offset = await(running.second().pull()).orElseThrow().committableOffset();

    var ended = running.first().shutdown();
    await(revoked);

    assertCallbackMayBlock(offset::commit);
    open();
    await(ended);
  }

  @Test
  void an_out_of_memory_error_in_a_deserializer_fails_only_the_stream_or_table() throws Exception {
    written("unreadable");
    var settings =
        consuming((topic, bytes) -> run(Fault.OVERSIZED_ARRAY)).withGroupId("unreadable");

    var stream =
        Consumer.plainSource(settings, Subscriptions.topics("unreadable")).run(NODE.system());
    var table = Table.of(settings, "unreadable").caughtUp();

    assertInstanceOf(OutOfMemoryError.class, failureOf(stream).getCause());
    assertInstanceOf(OutOfMemoryError.class, failureOf(table).getCause().getCause());
  }

  @Test
  void idle_replicated_maps_add_fewer_than_two_threads_each() throws Exception {
    await(machine.ask(new Run(Fault.NONE)));
    int before = Thread.activeCount();

    for (int i = 0; i < 20; i++) {
      await(
          ReplicatedMap.of(machines, "idle-" + i, 3, Serializer.string(), Deserializer.string())
              .put("k", "v"));
    }

    Awaitility.await().atMost(30, SECONDS).until(Thread::activeCount, now -> now - before < 40);
  }
}
