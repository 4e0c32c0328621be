package io.tidemark.migration;

import static io.tidemark.entities.SharedNode.result;

import akka.actor.typed.ActorSystem;
import akka.pattern.Patterns;
import akka.persistence.Persistence;
import akka.persistence.SnapshotProtocol;
import akka.persistence.SnapshotSelectionCriteria;
import akka.persistence.query.PersistenceQuery;
import akka.persistence.query.javadsl.ReadJournal;
import akka.persistence.state.DurableStateStoreRegistry;
import akka.persistence.state.javadsl.DurableStateUpdateStore;
import akka.stream.javadsl.Sink;
import akka.stream.javadsl.Source;
import com.typesafe.config.ConfigFactory;
import io.tidemark.entities.Notebook;
import io.tidemark.migration.JournalMigration.Options;
import io.tidemark.migration.JournalMigration.Plugins;
import io.tidemark.migration.JournalMigration.Risk;
import io.tidemark.migration.internal.journal.PersistencePluginClient;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.function.Supplier;

/** The four plugins of a journal, as an application uses them. */
record AnyJournal(Supplier<ActorSystem<?>> node, Plugins plugins, String stateStore) {
  /** Tests delete events at random, and go on writing to both journals. */
  static final Options TRIAL =
      Options.of(Set.of()).accepting(Risk.DELETED_WITHOUT_SNAPSHOT, Risk.LEAVE_SOURCE_OPEN);

  static AnyJournal tidemark(Supplier<ActorSystem<?>> node, String block) {
    return new AnyJournal(
        node,
        new Plugins(block + ".journal", block + ".query", block + ".snapshot-store"),
        block + ".state-store");
  }

  ActorSystem<?> system() {
    return node.get();
  }

  Notebook notebook(String id) {
    return Notebook.of(system(), id, plugins.journal(), plugins.snapshotStore());
  }

  PersistencePluginClient pluginClient() {
    return new PersistencePluginClient(
        system(), plugins.journal(), plugins.snapshotStore(), stateStore);
  }

  <T extends ReadJournal> T query(Class<T> type) {
    return PersistenceQuery.get(system()).getReadJournalFor(type, plugins.query());
  }

  @SuppressWarnings("unchecked")
  DurableStateUpdateStore<Object> states() {
    return DurableStateStoreRegistry.get(system())
        .getDurableStateStoreFor(DurableStateUpdateStore.class, stateStore);
  }

  void deleteSnapshots(String id) {
    var store =
        Persistence.get(system()).snapshotStoreFor(plugins.snapshotStore(), ConfigFactory.empty());
    result(
        Patterns.ask(
            store,
            new SnapshotProtocol.DeleteSnapshots(id, SnapshotSelectionCriteria.latest()),
            Duration.ofSeconds(80)));
  }

  <T> List<T> all(Source<T, ?> source) {
    return result(source.runWith(Sink.seq(), system()));
  }

  JournalMigration migrationTo(AnyJournal target) {
    return migrationTo(target, TRIAL);
  }

  JournalMigration migrationTo(AnyJournal target, Options options) {
    return JournalMigration.of(system(), plugins, target.plugins, options, it -> {});
  }

  /** Returns the settings of an additional replicated journal, whose plugins are below its name. */
  static String settingsOf(String name, int partitions) {
    return """
        NAME.journal = ${tidemark.entities.journal} { journal-name = NAME, partitions = COUNT }
        NAME.snapshot-store = ${tidemark.entities.snapshot-store} { journal-name = NAME, partitions = COUNT }
        NAME.state-store = ${tidemark.entities.state-store} { journal-name = NAME, partitions = COUNT }
        NAME.query = ${tidemark.entities.query} { journal-name = NAME, partitions = COUNT, write-plugin = NAME.journal }
        """
        .replace("NAME", name)
        .replace("COUNT", Integer.toString(partitions));
  }
}
