package io.tidemark.migration.internal;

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
import org.jspecify.annotations.Nullable;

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
    PluginIds sourcePlugins,
    PluginIds targetPlugins,
    Optional<Set<String>> ids,
    Set<String> tags,
    boolean acceptsUnorderedTags,
    Set<String> ignoredProjections,
    SourceRequirements requirements) {
  /** The IDs of a journal's plugins. */
  public record PluginIds(String journal, String query, String snapshotStore) {
    /**
     * Identifies where the events are stored: by the topic of a replicated journal, which several
     * plugins can share, and otherwise by the plugin's ID.
     */
    public String storageId(Config config) {
      String classSetting = journal + ".class";
      if (config.hasPath(classSetting)
          && config.getString(classSetting).equals(JournalPlugin.class.getName())) {
        return JournalPluginSettings.of(config, journal).journal().topic();
      }
      return journal;
    }

    /** Opens the journal for direct access, or returns null if its storage format is unknown. */
    @Nullable StoredJournal openDirectly(ActorSystem<?> system, String sourceName) {
      Config config = system.settings().config();
      for (String plugin : List.of(journal, snapshotStore)) {
        if (!config.hasPath(plugin + ".class")) {
          throw MigrationErrors.invalidSettings(
              "The settings have no plugin %s. Keep its library on the class path", plugin);
        }
      }
      BiPredicate<String, String> settingEndsWith =
          (path, name) -> config.hasPath(path) && config.getString(path).endsWith(name);
      String configPath = journal.replaceFirst("\\.journal$", "");
      if (settingEndsWith.test(journal + ".class", JournalPlugin.class.getName())
          && settingEndsWith.test(snapshotStore + ".class", SnapshotPlugin.class.getName())
          && JournalStores.of(system, journal).equals(JournalStores.of(system, snapshotStore))) {
        return new TidemarkJournal(system, journal, snapshotStore, sourceName);
      }
      if (settingEndsWith.test(journal + ".class", ".R2dbcJournal")
          && snapshotStore.equals(configPath + ".snapshot")) {
        return new R2dbcJournal(system, configPath);
      }
      if (settingEndsWith.test(journal + ".dao", ".DefaultJournalDao")
          && settingEndsWith.test(snapshotStore + ".dao", ".DefaultSnapshotDao")) {
        return new JdbcJournal(system, journal, snapshotStore);
      }
      return null;
    }

    /**
     * Returns the persistence IDs that the query plugin lists. JDBC omits entities whose events
     * have all been deleted.
     */
    Set<String> queryPersistenceIds(ActorSystem<?> system) {
      Set<String> persistenceIds = new HashSet<>();
      ForeignStages.detach(
              PersistenceQuery.get(system)
                  .getReadJournalFor(CurrentPersistenceIdsQuery.class, query)
                  .currentPersistenceIds()
                  .runForeach(persistenceIds::add, system))
          .toCompletableFuture()
          .join();
      return persistenceIds;
    }

    /**
     * Lists the journal's persistence IDs, and blocks until all have been read. The list may be
     * incomplete except for Tidemark, JDBC and R2DBC.
     */
    public Set<String> listPersistenceIds(ActorSystem<?> system) {
      StoredJournal directJournal = openDirectly(system, "");
      if (directJournal == null) {
        return queryPersistenceIds(system);
      }
      try {
        return directJournal.readFingerprints().keySet();
      } finally {
        directJournal.disconnect();
      }
    }
  }

  /**
   * Opens the source journal. If its storage format is unknown, the user must have named the
   * entities to copy.
   */
  StoredJournal openSource(ActorSystem<?> system) {
    StoredJournal directJournal = sourcePlugins.openDirectly(system, "");
    if (directJournal != null) {
      return directJournal;
    }
    return openGeneric(
        system,
        sourcePlugins,
        ids.orElseThrow(
            () ->
                MigrationErrors.invalidSettings(
                    "The migration cannot prove that %s lists all its entities. Name them in a file, as @FILE",
                    sourcePlugins.journal())));
  }

  /**
   * Opens the target journal. Throws if a JDBC source's tags would lose their order across entities
   * there, unless the user has accepted that.
   */
  StoredJournal openTarget(ActorSystem<?> system, StoredJournal source) {
    StoredJournal directJournal = targetPlugins.openDirectly(system, source.name());
    if (directJournal == null) {
      return openGeneric(system, targetPlugins, Set.of());
    }
    if (source instanceof JdbcJournal jdbc
        && directJournal instanceof TidemarkJournal
        && !directJournal.characteristics().contains(StoredJournal.Characteristic.GLOBAL_ORDER)
        && !acceptsUnorderedTags) {
      jdbc.findSharedTag()
          .ifPresent(
              tag -> {
                throw MigrationErrors.invalidSettings(
                    "JDBC orders the events of a tag such as '%s' across entities. A journal with several partitions orders only the events of each entity. To keep the order, set partitions = 1 for the journal %s on all nodes (for the default journal, tidemark.entities.partitions = 1); this cannot change later. If no query needs it, add --unordered-tags",
                    tag, directJournal.name());
              });
    }
    return directJournal;
  }

  private StoredJournal openGeneric(
      ActorSystem<?> system, PluginIds plugins, Set<String> entities) {
    return new GenericPluginJournal(
        plugins.journal(),
        new PersistencePluginClient(
            system, plugins.journal(), plugins.snapshotStore(), /* stateStoreId= */ null),
        new PayloadSerialization(system),
        entities,
        () -> EventTagIndex.read(system, plugins.query(), tags).toCompletableFuture().join());
  }
}
