package io.tidemark.entities;

import static io.tidemark.entities.SharedNode.all;
import static io.tidemark.entities.SharedNode.assertMessageContains;
import static io.tidemark.entities.SharedNode.failureOf;
import static io.tidemark.entities.SharedNode.result;
import static io.tidemark.entities.SharedNode.system;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import akka.actor.ExtendedActorSystem;
import akka.persistence.journal.Tagged;
import akka.persistence.journal.WriteEventAdapter;
import akka.persistence.query.Offset;
import akka.persistence.query.PersistenceQuery;
import akka.persistence.state.DurableStateStoreRegistry;
import akka.persistence.state.javadsl.DurableStateUpdateStore;
import akka.serialization.AsyncSerializerWithStringManifestCS;
import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.tidemark.cluster.internal.hosting.Services;
import io.tidemark.cluster.internal.node.Node;
import io.tidemark.internal.entityjournal.JournalTopic;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Checks the behaviour that applications expect from any Akka Persistence plugin. */
@ExtendWith(SharedNode.class)
class JournalPluginTest {
  private static final String TOPIC = "__journal.tenant";

  public record Secret() {}

  /** It answers when more calls wait than its dispatcher can have threads. */
  public static final class Waiting extends AsyncSerializerWithStringManifestCS {
    static final int CALLS = 70;
    private final AtomicInteger calls = new AtomicInteger();
    private final CompletableFuture<byte[]> bytes = new CompletableFuture<>();

    public Waiting(ExtendedActorSystem system) {
      super(system);
    }

    @Override
    public int identifier() {
      return 4711;
    }

    @Override
    public String manifest(Object value) {
      return "";
    }

    @Override
    public CompletionStage<byte[]> toBinaryAsyncCS(Object value) {
      if (calls.incrementAndGet() == CALLS) {
        bytes.complete(new byte[1]);
      }
      return bytes;
    }

    @Override
    public CompletionStage<Object> fromBinaryAsyncCS(byte[] stored, String manifest) {
      return CompletableFuture.supplyAsync(Secret::new);
    }
  }

  /** Stores the result of an event that is a supplier. */
  public static final class Calling implements WriteEventAdapter {
    @Override
    public String manifest(Object event) {
      return "";
    }

    @Override
    public Object toJournal(Object event) {
      return ((Supplier<?>) event).get();
    }
  }

  private static Notebook tenant(String id) {
    return Notebook.of(system, id, "tenant.journal", "tenant.snapshot-store");
  }

  private static JournalQueries tenantQueries() {
    return PersistenceQuery.get(system).getReadJournalFor(JournalQueries.class, "tenant.query");
  }

  @SuppressWarnings("unchecked")
  private static DurableStateUpdateStore<Object> states(String block) {
    return DurableStateStoreRegistry.get(system)
        .getDurableStateStoreFor(DurableStateUpdateStore.class, block + ".state-store");
  }

  @Test
  @Tag("long")
  void concurrent_recoveries_that_far_outnumber_the_recovery_permits_all_complete() {
    Supplier<List<Notebook>> crowd =
        () -> IntStream.range(0, 400).mapToObj(it -> Notebook.of("crowd-" + it)).toList();
    crowd.get().stream().map(it -> it.writeAsync("event")).toList().forEach(SharedNode::result);

    crowd.get().forEach(it -> assertEquals(List.of("event"), it.recovered()));
  }

  @Test
  @Tag("long")
  void plugins_whose_configuration_is_copied_to_other_plugin_ids_share_the_same_data() {
    Notebook.of("copied").write("a").storeSnapshot("A").write("b");
    result(states("tidemark.entities").upsertObject("copied", 1, "state", ""));

    Notebook copy = Notebook.of(system, "copied", "copied-journal", "copied-snapshots");

    assertEquals(List.of("A", "b"), copy.recovered());
    assertEquals(1, result(states("copied").getObject("copied")).revision());
    assertEquals(List.of("a", "b"), eventsOf(JournalQueries.get(system, "copied-query"), "copied"));
    result(ReplicatedJournal.get(system).purge("copied"));
    assertEquals(
        List.of(), Notebook.of(system, "copied", "copied-journal", "copied-snapshots").recovered());
  }

  @Test
  void a_query_applies_the_event_adapters_of_its_write_plugin() {
    Notebook.of(system, "adapted-copy", "copied-journal", "").write(1);

    assertEquals(
        List.of("v2:1a", "v2:1b"),
        eventsOf(JournalQueries.get(system, "copied-query"), "adapted-copy"));
    assertEquals(List.of(1), eventsOf(JournalQueries.get(system), "adapted-copy"));
  }

  @Test
  void a_plugin_reads_settings_that_are_supplied_at_run_time() {
    tenant("supplied").write("a");
    Config tenantQuery = system.settings().config().getConfig("tenant.query");
    Config otherPartitions =
        ConfigFactory.parseString("partitions = 2").withFallback(tenantQuery).atPath("conflicting");
    PersistenceQuery plugins = PersistenceQuery.get(system);

    JournalQueries supplied =
        plugins.getReadJournalFor(JournalQueries.class, "supplied", tenantQuery.atPath("supplied"));

    assertEquals(List.of("a"), eventsOf(supplied, "supplied"));
    assertThatThrownBy(
            () -> plugins.getReadJournalFor(JournalQueries.class, "conflicting", otherPartitions))
        .hasStackTraceContaining("__journal.tenant disagree about its number of partitions");
  }

  private static List<Object> eventsOf(JournalQueries queries, String id) {
    return all(queries.currentEventsByPersistenceId(id, 0, 9).map(it -> it.event()));
  }

  @Test
  @Tag("long")
  void each_journal_name_has_its_own_data_and_adapters() {
    Notebook.of("both").write("a").storeSnapshot("A").write(1L);
    result(states("tidemark.entities").upsertObject("both", 1, "state", ""));
    tenant("both").write(2L);

    assertEquals(List.of(2L), tenant("both").recovered());
    assertEquals(
        List.of(2L),
        all(tenantQueries().currentEventsByPersistenceId("both", 0, 9).map(it -> it.event())));
    assertEquals(0, result(states("tenant").getObject("both")).revision());
    assertEquals(List.of("A", "v2:1a", "v2:1b"), Notebook.of("both").recovered());
  }

  @Test
  void a_purge_erases_nothing_if_another_journal_has_an_entity_with_the_same_id() {
    ReplicatedJournal tenant = ReplicatedJournal.get(system, "tenant.journal");
    Notebook.of("shared").write("first tenant");
    tenant("shared").write(2L);

    assertMessageContains(
        failureOf(tenant.purge("shared")),
        "__journal has [EVENTS]",
        "Nothing was erased",
        "withoutOtherJournals");

    assertEquals(List.of("first tenant"), Notebook.of("shared").recovered());
    assertEquals(List.of(2L), tenant("shared").recovered());
  }

  @Test
  @Tag("long")
  void a_purge_without_other_journals_and_its_repetition_spare_another_entity_with_the_same_id() {
    ReplicatedJournal tenant = ReplicatedJournal.get(system, "tenant.journal");
    Notebook.of("twin").write("a").storeSnapshot("first tenant");
    tenant("twin").write(2L);

    result(tenant.withoutOtherJournals().purge("twin"));
    assertMessageContains(failureOf(tenant.purge("twin")), "Nothing was erased");

    assertEquals(List.of(), tenant("twin").recovered());
    assertEquals(List.of("first tenant"), Notebook.of("twin").recovered());
  }

  @Test
  void a_purge_spares_a_durable_state_with_the_same_id_in_another_journal() {
    Notebook.of("mixed").write("a");
    result(states("tenant").upsertObject("mixed", 1, "state", ""));

    assertMessageContains(failureOf(ReplicatedJournal.get(system).purge("mixed")), "[STATE]");

    assertEquals(1, result(states("tenant").getObject("mixed")).revision());
  }

  @Test
  @Tag("long")
  void a_snapshot_without_events_is_purged_only_through_its_own_journal() {
    ReplicatedJournal tenant = ReplicatedJournal.get(system, "tenant.journal");
    Notebook.of(system, "remainder", "tenant.journal", "").write(1).write(2).storeSnapshot("one");
    result(tenant.withoutOtherJournals().purge("remainder"));

    assertMessageContains(failureOf(tenant.purge("remainder")), "__journal has [SNAPSHOTS]");
    assertEquals(List.of("one"), Notebook.of("remainder").recovered());

    // The snapshot cannot belong to an entity that has fewer events than it covers.
    tenant("remainder").write(2L);
    assertMessageContains(failureOf(tenant.purge("remainder")), "__journal has [SNAPSHOTS]");
    result(tenant.withoutOtherJournals().purge("remainder"));

    result(ReplicatedJournal.get(system).purge("remainder"));
    assertEquals(List.of(), Notebook.of("remainder").recovered());
  }

  @Test
  void
      a_single_partition_journal_orders_tagged_events_across_entities_and_rejects_another_partition_count() {
    List<Integer> written = IntStream.range(0, 20).boxed().toList();
    written.forEach(it -> tenant("ordered" + it * 7919).write(new Tagged(it, Set.of("shop"))));

    assertEquals(
        written,
        all(tenantQueries().currentEventsByTag("shop", Offset.noOffset()).map(it -> it.event())));
    assertMessageContains(
        failureOf(
            Services.of(Node.of(system)).journals().of(new JournalTopic(TOPIC, 2)).readHead(0, "")),
        "partitions = 2",
        "has 1");
  }

  @Test
  void an_entity_with_a_snapshot_but_no_events_in_the_journal_can_persist_and_recover() {
    Notebook.of(system, "ahead", "tenant.journal", "").write(1, 2, 3).storeSnapshot("three");

    Notebook.of("ahead").write(4);

    assertEquals(List.of("three", 4), Notebook.of("ahead").recovered());
  }

  @Test
  void a_write_succeeds_after_an_event_adapter_threw_on_the_previous_write() {
    Notebook notebook = tenant("thrown").write(1);
    Supplier<Object> bad = () -> Integer.valueOf("bad");

    assertMessageContains(failureOf(notebook.writeAsync(bad)), "bad");
    notebook.write(3);

    assertEquals(List.of(1, 3), tenant("thrown").recovered());
  }

  @Test
  @Tag("long")
  void a_snapshot_from_an_entity_instance_that_predates_a_purge_is_rejected() {
    Notebook old = Notebook.of("outlived").write("old");
    result(ReplicatedJournal.get(system).purge("outlived"));
    Notebook.of("outlived").write("new");

    assertMessageContains(failureOf(old.storeSnapshotAsync("old")), "Entity outlived", "purged");

    assertEquals(List.of("new"), Notebook.of("outlived").recovered());
  }

  @Test
  @Tag("long")
  void a_large_event_a_large_atomic_write_and_a_large_durable_state_are_recovered() {
    byte[] large = new byte[16 << 20];
    new Random(1).nextBytes(large);
    List<Integer> many = IntStream.range(0, 12_000).boxed().toList();

    Notebook.of("huge").write((Object) large).write(many.toArray());
    result(states("tidemark.entities").upsertObject("huge", 1, large, ""));

    List<?> events = Notebook.of("huge").recovered();
    assertArrayEquals(large, (byte[]) events.get(0));
    assertTrue(many.equals(events.subList(1, events.size())));
    assertArrayEquals(
        large,
        (byte[]) result(states("tidemark.entities").getObject("huge")).value().orElseThrow());
    result(ReplicatedJournal.get(system).purge("huge"));
  }

  private static long storedBytes() {
    var reader = result(SharedNode.kit.client().reader(TOPIC, 0));
    try {
      return all(
              reader
                  .source(0, result(reader.latest()))
                  .map(it -> it.value() == null ? 0L : it.value().remaining()))
          .stream()
          .reduce(0L, Long::sum);
    } finally {
      reader.stop();
    }
  }

  @Test
  @Tag("long")
  void
      compaction_removes_old_durable_state_revisions_at_once_but_retains_recently_deleted_events() {
    tenant("stays").write((Object) new byte[500_000]).deleteEventsTo(1);
    for (int revision = 1; revision <= 40; revision++) {
      result(states("tenant").upsertObject("cart", revision, new byte[100_000], ""));
    }

    await()
        .atMost(Duration.ofSeconds(60))
        .until(
            () -> {
              result(SharedNode.kit.client().admin().compact(TOPIC));
              return storedBytes() < 700_000;
            });

    assertThat(storedBytes()).isGreaterThan(600_000);
    assertEquals(40, result(states("tenant").getObject("cart")).revision());
  }

  @Test
  void pending_asynchronous_serializations_do_not_block_dispatcher_threads() {
    IntStream.range(0, Waiting.CALLS)
        .mapToObj(it -> Notebook.of("async" + it).writeAsync(new Secret(), "plain"))
        .toList()
        .forEach(SharedNode::result);

    assertEquals(List.of(new Secret(), "plain"), Notebook.of("async0").recovered());
  }

  @Test
  void a_blocking_event_adapter_delays_only_its_own_entity() {
    CompletableFuture<Object> reached = new CompletableFuture<>();
    CompletableFuture<Object> event = new CompletableFuture<>();
    Supplier<Object> blocks =
        () -> {
          reached.complete("");
          return event.join();
        };
    tenant("blocked").writeAsync(blocks);
    result(reached);
    CompletionStage<Object> recovery = tenant("blocked").ask("recovered");

    tenant("free").write("a");
    event.complete("late");

    assertEquals(List.of("late"), result(recovery));
  }

  @ParameterizedTest
  @ValueSource(strings = {"tidemark.entities.snapshot-store", "tidemark.snapshot-store"})
  void a_failed_snapshot_save_keeps_the_earlier_snapshot_with_the_same_sequence_number(
      String store) {
    Notebook notebook =
        Notebook.of(system, store, "", store).write(1, 2).storeSnapshot("both").deleteEventsTo(2);

    failureOf(notebook.storeSnapshotAsync(new Object()));

    assertEquals(List.of("both"), Notebook.of(system, store, "", store).recovered());
  }

  @Test
  @Tag("long")
  void deleting_all_events_does_not_delete_an_event_that_is_persisted_right_afterwards() {
    List<String> ids = IntStream.range(0, 100).mapToObj(it -> "reset" + it).toList();
    List<Notebook> all = ids.stream().map(id -> tenant(id).write("old")).toList();

    all.stream().map(it -> it.ask(new Notebook.Reset("new"))).toList().forEach(SharedNode::result);

    ids.forEach(id -> assertEquals(List.of("new"), tenant(id).recovered()));
  }
}
