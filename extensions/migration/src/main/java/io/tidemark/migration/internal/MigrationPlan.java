package io.tidemark.migration.internal;

import org.jspecify.annotations.Nullable;
import akka.actor.typed.ActorSystem;
import akka.persistence.query.PersistenceQuery;
import akka.persistence.query.javadsl.CurrentPersistenceIdsQuery;
import com.typesafe.config.Config;
import io.tidemark.entities.internal.journal.JournalPlugin;
import io.tidemark.entities.internal.journal.JournalPluginSettings;
import io.tidemark.entities.internal.journal.JournalStores;
import io.tidemark.entities.internal.journal.PayloadSerialization;
import io.tidemark.entities.internal.journal.SnapshotPlugin;
import io.tidemark.internal.dispatch.ForeignStages;
import io.tidemark.migration.internal.journal.EventTagIndex;
import io.tidemark.migration.internal.journal.GenericPluginJournal;
import io.tidemark.migration.internal.journal.MigrationErrors;
import io.tidemark.migration.internal.journal.PersistencePluginClient;
import io.tidemark.migration.internal.journal.StoredJournal;
import io.tidemark.migration.internal.journal.TidemarkJournal;
import io.tidemark.migration.internal.sql.JdbcJournal;
import io.tidemark.migration.internal.sql.R2dbcJournal;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiPredicate;

/**
 * The options of a migration between two Akka Persistence journals. It also opens the source and
 * the target, choosing from their plugin settings between direct access (Tidemark, JDBC and R2DBC)
 * and Akka's generic plugin API.
 *
 * @param ids the persistence IDs to copy, or empty for all
 * @param tags the event tags to preserve when a journal cannot list its tags
 * @param ignoredProjections the projections that need not have processed all events before the
 *     migration finishes
 */
public record MigrationPlan(
    Side from,
    Side to,
    Optional<Set<String>> ids,
    Set<String> tags,
    boolean acceptsUnorderedTags,
    Set<String> ignoredProjections,
    SourceRequirements expected) {
  /** The IDs of a journal's plugins. */
  public record Side(String journal, String query, String snapshotStore) {
    /**
     * Identifies where the events are stored: by the topic of a replicated journal, which several
     * plugins can share, and otherwise by the plugin's ID.
     */
    public String storage(Config config) {
      String type = journal + ".class";
      if (config.hasPath(type) && config.getString(type).equals(JournalPlugin.class.getName())) {
        return JournalPluginSettings.of(config, journal).journal().topic();
      }
      return journal;
    }

    /** Opens the journal for direct access, or returns null if its storage format is unknown. */
    @Nullable StoredJournal open(ActorSystem<?> system, String sourceName) {
      Config config = system.settings().config();
      for (String plugin : List.of(journal, snapshotStore)) {
        if (!config.hasPath(plugin + ".class")) {
          throw MigrationErrors.ofSettings(
              "The settings have no plugin %s. Keep its library on the class path", plugin);
        }
      }
      BiPredicate<String, String> is =
          (path, name) -> config.hasPath(path) && config.getString(path).endsWith(name);
      String block = journal.replaceFirst("\\.journal$", "");
      if (is.test(journal + ".class", JournalPlugin.class.getName())
          && is.test(snapshotStore + ".class", SnapshotPlugin.class.getName())
          && JournalStores.of(system, journal).equals(JournalStores.of(system, snapshotStore))) {
        return new TidemarkJournal(system, journal, snapshotStore, sourceName);
      }
      if (is.test(journal + ".class", ".R2dbcJournal")
          && snapshotStore.equals(block + ".snapshot")) {
        return new R2dbcJournal(system, block);
      }
      if (is.test(journal + ".dao", ".DefaultJournalDao")
              && is.test(snapshotStore + ".dao", ".DefaultSnapshotDao")
          ) { return new JdbcJournal(system, journal, snapshotStore); } return null;
    }

    /** Returns the persistence IDs that the query plugin lists. JDBC omits entities whose events have all been deleted. */
    Set<String> listedIds(ActorSystem<?> system) {
      Set<String> all = new HashSet<>();
      ForeignStages.detach(
              PersistenceQuery.get(system)
                  .getReadJournalFor(CurrentPersistenceIdsQuery.class, query)
                  .currentPersistenceIds()
                  .runForeach(all::add, system))
          .toCompletableFuture()
          .join();
      return all;
    }

    /**
     * Lists the journal's persistence IDs, and blocks until all have been read. The list may be incomplete except for Tidemark, JDBC and
     * R2DBC.
     */
    public Set<String> allIds(ActorSystem<?> system) {
      StoredJournal known = open(system, "");
      if (known == null) {
        return listedIds(system);
      }
      try {
        return known.versions().keySet();
      } finally {
        known.disconnect();
      }
    }
  }

  /** Opens the source journal. If its storage format is unknown, the user must have named the entities to copy. */
  StoredJournal openSource(ActorSystem<?> system) {
    StoredJournal known = from.open(system, "");
    if (known != null) { return known; } return openGeneric(
            system,
            from,
            ids.orElseThrow(
                () ->
                    MigrationErrors.ofSettings(
                        "The migration cannot prove that %s lists all its entities. Name them in a file, as @FILE",
                        from.journal())));
  }

  /** Opens the target journal. Throws if a JDBC source's tags would lose their order across entities there, unless the user has accepted that. */
  StoredJournal openTarget(ActorSystem<?> system, StoredJournal source) {
    StoredJournal known = to.open(system, source.name());
    if (known == null) {
      return openGeneric(system, to, Set.of());
    }
    if (source instanceof JdbcJournal jdbc
        && known instanceof TidemarkJournal
        && !known.traits().contains(StoredJournal.Characteristic.ORDERED)
        && !acceptsUnorderedTags) {
      jdbc.sharedTag()
          .ifPresent(
              tag -> {
                throw MigrationErrors.ofSettings(
                    "JDBC orders the events of a tag such as '%s' across entities. A journal with several partitions orders only the events of each entity. To keep the order, set partitions = 1 for the journal %s on all nodes (for the default journal, tidemark.entities.partitions = 1); this cannot change later. If no query needs it, add --unordered-tags",
                    tag, known.name());
              });
    }
    return known;
  }

  private StoredJournal openGeneric(ActorSystem<?> system, Side side, Set<String> entities) {
    return new GenericPluginJournal(
        side.journal(),
        new PersistencePluginClient(system, side.journal(), side.snapshotStore(), /* stateStoreId= */ null),
        new PayloadSerialization(system),
        entities,
        () -> EventTagIndex.read(system, side.query(), tags).toCompletableFuture().join());
  }
}
