package io.tidemark.entities;

import static io.tidemark.common.IsolationLevel.READ_COMMITTED;
import static io.tidemark.common.IsolationLevel.READ_UNCOMMITTED;
import static io.tidemark.entities.SharedNode.awaitMessages;
import static io.tidemark.entities.SharedNode.result;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import akka.actor.typed.ActorSystem;
import akka.persistence.query.Offset;
import akka.persistence.state.DurableStateStoreRegistry;
import akka.persistence.state.javadsl.DurableStateUpdateStore;
import akka.stream.javadsl.Sink;
import akka.stream.javadsl.Source;
import io.tidemark.client.Producer;
import io.tidemark.client.ProducerRecord;
import io.tidemark.client.ProducerSettings;
import io.tidemark.client.TidemarkAdmin;
import io.tidemark.client.TopicPartition;
import io.tidemark.cluster.Tidemark;
import io.tidemark.common.Acl;
import io.tidemark.common.Compression;
import io.tidemark.common.IsolationLevel;
import io.tidemark.machines.Command;
import io.tidemark.machines.MachineSet;
import io.tidemark.machines.MachineType;
import io.tidemark.machines.Machines;
import io.tidemark.machines.Query;
import io.tidemark.recipes.Locks;
import io.tidemark.recipes.ReplicatedMap;
import io.tidemark.serialization.Deserializer;
import io.tidemark.serialization.Serializer;
import io.tidemark.testkit.TidemarkTestKit;
import java.math.BigDecimal;
import java.time.Duration;
import java.time.ZonedDateTime;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

/**
 * Checks the data in the samples of {@link FrozenClusterTest}, and adds to it. The samples have the
 * names of these classes, and the check must hold on any later day.
 */
final class FrozenApplication {
  private static final Duration LONG = Duration.ofSeconds(90);
  private static final Acl ACL =
      Acl.allow("User:ann", Acl.Operation.READ, Acl.Resource.TOPIC, "log");
  private static final TopicPartition LOG = new TopicPartition("log", 0);

  /** Two of these are larger than a chunk of a snapshot. */
  private static final String LARGE = "large".repeat(80_000);

  private static final Values VALUES =
      new Values(
          new BigDecimal("1.50"),
          ZonedDateTime.parse("2026-03-29T03:00+02:00[Europe/Berlin]"),
          Optional.of(7L),
          new TreeSet<>(Set.of("b", "a")),
          Map.of(List.of(1), Compression.LZ4));

  record Values(
      BigDecimal sum,
      ZonedDateTime time,
      Optional<Object> any,
      Set<String> sorted,
      Map<List<Integer>, Compression> keys) {}

  record Append(String text) implements Command<String, Integer> {}

  /** The command of a timer that is still pending in the samples. */
  record Finish() implements Command<String, String> {}

  record Begin() implements Command<String, Integer> {}

  record Read() implements Query<String, String> {}

  private final TidemarkTestKit kit;
  private final ActorSystem<Void> node;
  private final TidemarkAdmin admin;
  private final ProducerSettings<String, String> producing;
  private final MachineSet<Append, String> texts;
  private final ReplicatedMap<Values> values;
  private final ReplicatedMap<Long> tokens;

  FrozenApplication(TidemarkTestKit kit) {
    this.kit = kit;
    this.node = kit.node(1);
    admin = kit.client().admin();
    producing =
        ProducerSettings.create(
            Tidemark.get(node).client(), Serializer.string(), Serializer.string());
    Machines machines = Machines.get(node);
    texts = machines.init(type());
    // The frozen maps have three partitions.
    values = ReplicatedMap.of(machines, "values", 3, Values.class, List.of());
    tokens = ReplicatedMap.of(machines, "tokens", 3, Long.class, List.of());
  }

  private MachineType<Append, String> type() {
    return MachineType.<Append, String>of("texts", "")
        .withPartitions(2)
        .onCommand(Append.class, (text, it, e) -> e.persist(it).thenReply(String::length))
        .onCommand(
            Finish.class,
            (text, it, e) -> e.persist(new Append("finished")).thenReply(now -> "answered"))
        .onCommand(
            Begin.class,
            (text, it, e) ->
                e.none().startTimer("now", new Finish(), Duration.ZERO).thenReply(String::length))
        .onQuery(Read.class, (text, it) -> text)
        .onEvent(Append.class, (text, it) -> text + it.text())
        .withList("large", text -> text.length() > LARGE.length());
  }

  void check() {
    checkLog();
    checkMachines();
    checkEntities();
  }

  private void checkLog() {
    result(
        Producer.create(producing.withTransactionalId("bank"))
            .transact(tx -> tx.send(new ProducerRecord<>("log", "next"))));
    assertEquals(
        List.of("NONE", "GZIP", "SNAPPY", "LZ4", "ZSTD", "committed", "next"),
        awaitMessages(kit, "log", 7));
    assertEquals("aborted", read("log", READ_UNCOMMITTED).get(5));
    assertEquals(3, result(admin.describeGroup("readers")).partitions().get(LOG).committed());
    assertEquals(List.of(ACL), result(admin.acls().list()));
    assertEquals("compact", result(admin.describeTopicConfigs("table")).get("cleanup-policy"));
    result(admin.compact("table"));
    assertEquals(List.of("new"), read("table", READ_COMMITTED));
  }

  private void checkMachines() {
    assertEquals(4 * LARGE.length(), result(texts.refFor("large").ask(new Append(""))));
    assertEquals(List.of("large"), all(texts.list("large")));
    assertEquals(5, result(texts.refFor("keyed").ask(new Append("first"), "key")));
    result(texts.refFor("keyed").ask(new Append("second")));

    awaitText(texts, "timer", "finished");

    assertEquals(List.of("kept"), all(values.keys("")));
    assertEquals(VALUES, result(values.get("kept")).orElseThrow().value());
    assertThat(acquire()).isGreaterThan(result(tokens.get("lock")).orElseThrow().value());
  }

  private Notebook notebook(String id) {
    return Notebook.of(node, id, "", "");
  }

  @SuppressWarnings("unchecked")
  private DurableStateUpdateStore<Object> states() {
    return DurableStateStoreRegistry.get(node)
        .getDurableStateStoreFor(DurableStateUpdateStore.class, ReplicatedJournal.STATE_STORE);
  }

  private <T> List<T> all(Source<T, ?> source) {
    return result(source.runWith(Sink.seq(), node));
  }

  private void checkEntities() {
    assertEquals(List.of("1", "2"), notebook("Note|a").write("3").recovered());
    assertTrue(List.of(LARGE.repeat(4), "3").equals(notebook("Other|b").recovered()));
    assertEquals(Optional.of("value"), result(states().getObject("State|c")).value());
    assertEquals(
        List.of("2"),
        all(
            JournalQueries.get(node)
                .currentEventsByTag("tag", Offset.noOffset())
                .map(it -> it.event())));
  }

  private long acquire() {
    return result(Locks.get(node).acquire("lock", Duration.ofSeconds(3)).granted());
  }

  private List<String> read(String topic, IsolationLevel level) {
    return kit.read(topic, Deserializer.string(), level);
  }

  private static void awaitText(MachineSet<?, String> set, String id, String text) {
    await(id).atMost(LONG).until(() -> result(set.refFor(id).ask(new Read())), text::equals);
  }
}
