package io.tidemark.testkit;

import static io.tidemark.testkit.BackupTest.write;
import static io.tidemark.testkit.internal.nodes.InProcessNodes.await;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.client.TidemarkAdmin;
import io.tidemark.cluster.internal.hosting.Services;
import io.tidemark.cluster.internal.node.Node;
import io.tidemark.internal.entityjournal.SerializedPayload;
import io.tidemark.internal.entityjournal.StoredEvent;
import io.tidemark.internal.entityjournal.store.EventStore;
import io.tidemark.machines.Command;
import io.tidemark.machines.MachineType;
import io.tidemark.machines.Machines;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Records that must leave the store, and records that only the store has. */
@Tag("long")
class StoredRecordsTest {
  record Rename(String name) implements Command<String, String> {}

  record Renamed(String name) {}

  private static final MachineType<Renamed, String> PERSON =
      MachineType.<Renamed, String>of("person", "")
          .withPartitions(1)
          .onCommand(
              Rename.class,
              (name, it, effect) -> effect.persist(new Renamed(it.name())).thenReply(now -> "done"))
          .onEvent(Renamed.class, (name, it) -> it.name());

  @TempDir Path dir;

  private static void until(Callable<Boolean> condition) {
    Awaitility.await().atMost(Duration.ofMinutes(1)).ignoreExceptions().until(condition);
  }

  private List<String> inStore(List<String> texts) throws IOException {
    StringBuilder all = new StringBuilder();
    try (Stream<Path> files = Files.walk(dir)) {
      for (Path file : files.filter(Files::isRegularFile).toList()) {
        all.append(Files.readString(file, StandardCharsets.ISO_8859_1));
      }
    }
    return texts.stream().filter(all.toString()::contains).toList();
  }

  @Test
  void
      deleted_records_and_state_machines_replaced_values_and_purged_entities_are_erased_from_backups() {
    try (TidemarkTestKit kit =
        TidemarkTestKit.singleNode()
            .withSettings(
                "tidemark.backup { url = \"%s\", interval = 500ms, retention = 2s }"
                    .formatted(dir.toUri()))
            .start()) {
      TidemarkAdmin admin = kit.client().admin();
      var people = Machines.get(kit.node(1)).init(PERSON);
      EventStore journal = new EventStore(Services.of(Node.of(kit.node(1))).journal());
      SerializedPayload payload =
          new SerializedPayload(4, "", StandardCharsets.UTF_8.encode("ENTITY"));
      var event =
          new StoredEvent(
              /* sequenceNr= */ 1,
              /* timestamp= */ 0,
              "writer",
              /* adapterManifest= */ "",
              List.of(),
              payload,
              Optional.empty());
      List<String> texts = List.of("RECORD", "VALUE", "MACHINE", "ENTITY", "NEIGHBOUR");
      kit.createTopic("letters", 1);
      kit.createTopic("names", 1, Map.of("cleanup-policy", "compact"));
      write(kit, "letters", "RECORD", "NEIGHBOUR");
      write(kit, "names", "VALUE");
      await(people.refFor("anna").ask(new Rename("MACHINE")));
      await(journal.append("anna", 0, List.of(journal.encodeWrite("anna", List.of(event)))));
      await(admin.backups().take(it -> {}));
      until(() -> inStore(texts).equals(texts));

      await(admin.deleteRecords("letters", 0, 1));
      write(kit, "names", "other");
      await(people.refFor("anna").ask(new Rename("")));
      await(journal.purge("anna", ""));
      assertEquals(
          "604800000",
          await(admin.describeTopicConfigs(PERSON.topic())).get("max.compaction.lag.ms"));
      await(admin.alterTopicConfigs("__journal", Map.of("min.compaction.lag.ms", "0"), List.of()));
      for (String topic : List.of("names", PERSON.topic(), "__journal")) {
        await(admin.alterTopicConfigs(topic, Map.of("max.compaction.lag.ms", "2000"), List.of()));
      }
      await(admin.backups().take(it -> {}));

      Awaitility.await()
          .atMost(Duration.ofMinutes(1))
          .ignoreExceptions()
          .untilAsserted(() -> assertEquals(List.of("NEIGHBOUR"), inStore(texts)));
      assertEquals(List.of(), await(admin.backups().verify("", it -> {})).problems());
    }
  }
}
