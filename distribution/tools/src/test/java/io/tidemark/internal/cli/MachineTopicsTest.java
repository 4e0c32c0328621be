package io.tidemark.internal.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import akka.http.javadsl.Http;
import akka.stream.javadsl.Sink;
import io.tidemark.client.Consumer;
import io.tidemark.client.ConsumerRecord;
import io.tidemark.client.ConsumerSettings;
import io.tidemark.client.Subscriptions;
import io.tidemark.client.TidemarkClient;
import io.tidemark.client.TopicPartition;
import io.tidemark.common.ErrorCode;
import io.tidemark.machines.Command;
import io.tidemark.machines.MachineException;
import io.tidemark.machines.MachineSet;
import io.tidemark.machines.MachineType;
import io.tidemark.machines.Machines;
import io.tidemark.management.TidemarkDashboard;
import io.tidemark.recipes.FencedLock;
import io.tidemark.recipes.Locks;
import io.tidemark.recipes.ReplicatedMap;
import io.tidemark.serialization.Deserializer;
import io.tidemark.testkit.TidemarkTestKit;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

@Tag("long")
class MachineTopicsTest {

  @RegisterExtension static final TidemarkTestKit TIDEMARK = TidemarkTestKit.singleNode();

  record Add() implements Command<Long, Long> {}

  record Added() {}

  private static MachineType<Added, Long> counter(String name) {
    return MachineType.<Added, Long>of(name, 0L)
        .onCommand(
            Add.class, (count, it, effect) -> effect.persist(new Added()).thenReply(after -> after))
        .onEvent(Added.class, (count, it) -> count + 1)
        .withPartitions(1);
  }

  private static <T> T join(CompletionStage<T> stage) {
    return stage.toCompletableFuture().orTimeout(1, TimeUnit.MINUTES).join();
  }

  private static Machines machines() {
    return Machines.get(TIDEMARK.node(1));
  }

  private static void restart() {
    TIDEMARK.kill(1);
    TIDEMARK.restart(1);
  }

  private static MachineSet<?, Long> addAndCompact(MachineType<Added, Long> type) {
    MachineSet<?, Long> set = machines().init(type);
    IntStream.range(0, 1_000)
        .mapToObj(it -> set.refFor("m").ask(new Add()))
        .toList()
        .forEach(MachineTopicsTest::join);
    join(TIDEMARK.client().admin().compact(type.topic()));
    return set;
  }

  /** The same records, from a reader and from a consumer. */
  private static List<List<ConsumerRecord<ByteBuffer, ByteBuffer>>> read(String topic) {
    TidemarkClient client = TIDEMARK.client();
    var reader = join(client.reader(topic, 0));
    long end = join(reader.latest());
    var consumer =
        Consumer.plainSource(
                ConsumerSettings.create(
                    client, Deserializer.byteBuffer(), Deserializer.byteBuffer()),
                Subscriptions.assignmentFromEarliest(new TopicPartition(topic, 0)))
            .takeWhile(it -> it.nextOffset() < end, true);
    return List.of(
        join(reader.source(0, end).runWith(Sink.seq(), TIDEMARK.system())),
        join(consumer.runWith(Sink.seq(), TIDEMARK.system())));
  }

  private static long events(
      MachineSet<?, Long> set, List<ConsumerRecord<ByteBuffer, ByteBuffer>> records) {
    return records.stream().flatMap(it -> set.eventOf(it.value(), it.headers()).stream()).count();
  }

  private static int run(String... arguments) {
    var node = TIDEMARK.node(1);
    var server =
        Http.get(node)
            .newServerAt("127.0.0.1", 0)
            .bind(new TidemarkDashboard(node).routes("ada", false));
    return Main.execute(
        Stream.concat(
                Stream.of(arguments),
                Stream.of("--at", "127.0.0.1:" + join(server).localAddress().getPort()))
            .toArray(String[]::new));
  }

  @Test
  void increased_retention_of_events_and_idempotency_keys_stays_in_effect_after_a_code_rollback() {
    var older = counter("kept").withIdempotencyRetention(Duration.ofMillis(1));
    join(machines().init(older).refFor("m").ask(new Add()));
    restart();
    Duration week = Duration.ofDays(7);
    var newer = addAndCompact(older.withEventRetention(week).withIdempotencyRetention(week));
    long reply = join(newer.refFor("m").ask(new Add(), "key"));
    restart();
    MachineSet<?, Long> set = addAndCompact(older);

    read(older.topic()).forEach(it -> assertEquals(2_002, events(set, it)));
    assertEquals(reply, join(set.refFor("m").ask(new Add(), "key")));
  }

  @Test
  void decoding_events_after_compaction_fails_with_offset_out_of_range_unless_gaps_are_ignored() {
    var type = counter("compacted");
    MachineSet<?, Long> set = addAndCompact(type);
    await()
        .atMost(Duration.ofMinutes(1))
        .until(
            () -> {
              join(TIDEMARK.client().admin().compact(type.topic()));
              return read(type.topic()).get(0).size() < 1_000;
            });

    for (var records : read(type.topic())) {
      assertEquals(
          ErrorCode.OFFSET_OUT_OF_RANGE,
          assertThrows(MachineException.class, () -> events(set, records)).error());
      assertThat(
              records.stream()
                  .flatMap(it -> set.eventOfIgnoringGaps(it.value(), it.headers()).stream())
                  .count())
          .isLessThan(1_000);
    }
  }

  @Test
  void restarting_a_state_machine_type_with_a_different_partition_count_is_rejected() {
    join(machines().init(counter("split")).refFor("m").ask(new Add()));
    restart();

    var rejection =
        assertThrows(
            RuntimeException.class,
            () ->
                join(
                    machines()
                        .init(counter("split").withPartitions(2))
                        .refFor("m")
                        .ask(new Add())));
    assertTrue(rejection.getMessage().contains("declares 2 partitions"), rejection.toString());
  }

  @Test
  void a_map_of_json_values_has_the_chosen_number_of_partitions() {
    var map = ReplicatedMap.of(machines(), "small", 2, String.class, List.of());
    join(map.put("k", "Ann"));

    assertThat(join(TIDEMARK.client().admin().describeTopic(map.topic())).partitions()).hasSize(2);
  }

  @Test
  void a_removed_and_recreated_replicated_map_starts_empty_and_continues_with_higher_revisions() {
    var map = ReplicatedMap.of(machines(), "owners", String.class);
    join(map.put("k", "Ann"));
    long revision = join(map.put("k", "Ben"));
    assertThrows(
        CompletionException.class,
        () -> join(TIDEMARK.client().admin().deleteRecords(map.topic(), 0, 0)));
    assertNotEquals(0, run("remove-machine-type", "map.owners"));
    restart();
    TIDEMARK.awaitReady(1);
    assertEquals(0, run("remove-machine-type", "map.owners"));

    var again = ReplicatedMap.of(machines(), "owners", String.class);
    assertThat(join(again.putIfAbsent("k", "Cem")).orElseThrow()).isGreaterThan(revision);
  }

  @Test
  void removing_a_state_machine_type_is_rejected_until_no_node_runs_it() {
    join(machines().init(counter("retired")).refFor("m").ask(new Add()));
    assertThatThrownBy(() -> join(TIDEMARK.client().admin().removeMachineType("retired")))
        .hasMessageContaining("have started it");

    restart();
    TIDEMARK.awaitReady(1);
    assertEquals(0, run("remove-machine-type", "retired"));
  }

  @Test
  void release_lock_command_releases_a_held_lock_and_fails_for_a_free_lock() {
    FencedLock lock =
        join(Locks.get(TIDEMARK.node(1)).tryAcquire("a & b", Duration.ofSeconds(10))).orElseThrow();

    assertEquals(0, run("release-lock", "a & b"));
    join(lock.ended());
    assertEquals(1, run("release-lock", "a & b"));
  }
}
