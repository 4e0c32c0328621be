package io.tidemark.migration;

import akka.NotUsed;
import akka.actor.ClassicActorSystemProvider;
import akka.actor.typed.ActorSystem;
import akka.actor.typed.javadsl.Adapter;
import akka.annotation.ApiMayChange;
import akka.annotation.DoNotInherit;
import akka.stream.javadsl.Sink;
import akka.stream.javadsl.Source;
import com.typesafe.config.Config;
import io.tidemark.common.ErrorCode;
import io.tidemark.common.JournalException;
import io.tidemark.entities.JournalQueries;
import io.tidemark.entities.internal.journal.JournalPlugin;
import io.tidemark.entities.internal.journal.SnapshotPlugin;
import io.tidemark.internal.dispatch.ForeignStages;
import io.tidemark.migration.internal.MigrationPlan;
import io.tidemark.migration.internal.MigrationRunner;
import io.tidemark.migration.internal.SourceRequirements;
import java.time.Duration;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Copies events, latest snapshots and durable state from one Akka Persistence journal to another,
 * and verifies that both journals are equal. Most users run it through {@link MigrationCommand}, as
 * described in docs/how-to/journal-migration.md.
 *
 * <p>To keep the downtime short, call {@link #catchUp()} while the application is still writing to
 * the source. Then stop the application, and call {@link #finish()}. The source's events, snapshots
 * and states are never changed, but by default the source rejects further writes once the migration
 * has finished. After an interruption, create a new instance, which copies only what is missing.
 *
 * <p>The returned stages fail with a {@link JournalException}. This class is thread-safe:
 * concurrent calls run one at a time.
 */
@ApiMayChange
public final class JournalMigration {
  /**
   * Identifies a journal by the IDs of its Akka Persistence plugins. The ID of the durable state
   * store is derived from them.
   *
   * @param journal the ID of the journal plugin
   * @param query the ID of the read journal
   * @param snapshotStore the ID of the snapshot store
   */
  public record Plugins(String journal, String query, String snapshotStore) {
    /** Tidemark's replicated journal. */
    public static final Plugins TIDEMARK =
        new Plugins(JournalPlugin.ID, JournalQueries.IDENTIFIER, SnapshotPlugin.ID);

    /** The default plugins of Akka Persistence JDBC. */
    public static final Plugins JDBC =
        new Plugins("jdbc-journal", "jdbc-read-journal", "jdbc-snapshot-store");

    /**
     * The default plugins of Akka Persistence R2DBC. The migration accesses their tables directly,
     * so PostgreSQL's JDBC driver must be on the class path.
     */
    public static final Plugins R2DBC =
        new Plugins(
            "akka.persistence.r2dbc.journal",
            "akka.persistence.r2dbc.query",
            "akka.persistence.r2dbc.snapshot");

    MigrationPlan.PluginIds toPluginIds() {
      return new MigrationPlan.PluginIds(journal, query, snapshotStore);
    }
  }

  /** Selects what to migrate, and which safety checks to relax. Instances are immutable. */
  public static final class Options {
    private final Optional<Set<String>> ids;
    private final Set<String> tags;
    private final Set<String> projections;
    private final Set<String> ignoredProjections;
    private final Set<Risk> acceptedRisks;

    private Options(
        Optional<Set<String>> ids,
        Set<String> tags,
        Set<String> projections,
        Set<String> ignoredProjections,
        Set<Risk> acceptedRisks) {
      this.ids = ids.map(Options::copyOf);
      this.tags = copyOf(tags);
      this.projections = copyOf(projections);
      this.ignoredProjections = copyOf(ignoredProjections);
      this.acceptedRisks = acceptedRisks;
    }

    /** Copies the names in the caller's order, so that messages list the names in that order. */
    private static Set<String> copyOf(Set<String> names) {
      return new LinkedHashSet<>(names);
    }

    /**
     * Returns options that migrate all entities with all checks enabled.
     *
     * @param projections the names of the projections that will keep their read model, and
     *     therefore continue after the copied events. All others receive those events again. The
     *     migration fails unless the source has their offsets, because it could not otherwise
     *     verify that they have handled all events.
     */
    public static Options of(Set<String> projections) {
      return new Options(Optional.empty(), Set.of(), projections, Set.of(), Set.of());
    }

    /**
     * Returns a copy that migrates only the given entities, and leaves the source open for writes.
     * This is required for sources other than Tidemark, JDBC and R2DBC, which may not list all
     * their entities.
     */
    public Options withPersistenceIds(Set<String> persistenceIds) {
      return new Options(
          Optional.of(persistenceIds), tags, projections, ignoredProjections, acceptedRisks);
    }

    /**
     * Returns a copy that preserves the given event tags. Only sources other than Tidemark, JDBC
     * and R2DBC need this, because Akka's query API cannot list a journal's tags.
     */
    public Options withTags(Set<String> tags) {
      return new Options(ids, tags, projections, ignoredProjections, acceptedRisks);
    }

    /**
     * Returns a copy that lets the migration finish although the named projections are behind, for
     * example because you will rebuild them. Their offsets are carried over only if they are also
     * among the projections that keep their read model.
     */
    public Options withIgnoredProjections(Set<String> names) {
      return new Options(ids, tags, projections, names, acceptedRisks);
    }

    /** Returns a copy that accepts exactly the given risks, replacing any accepted before. */
    public Options accepting(Risk... risks) {
      return new Options(ids, tags, projections, ignoredProjections, Set.of(risks));
    }
  }

  /**
   * A risk that the migration takes only if it is passed to {@link Options#accepting}. Each
   * constant is also a command-line option, such as {@code --unordered-tags}.
   */
  public enum Risk {
    /**
     * Events with the same tag lose their order across entities when they move from JDBC to a
     * journal with several partitions.
     */
    UNORDERED_TAGS,
    /**
     * An entity has deleted events that no snapshot covers. This can mean that the wrong snapshot
     * store is configured, in which case the entity would lose state.
     */
    DELETED_WITHOUT_SNAPSHOT,
    /**
     * The source still accepts writes after the migration, which is useful for a trial run. Those
     * writes will be missing from the target.
     */
    LEAVE_SOURCE_OPEN
  }

  /** How far a migration has come. Do not implement this interface: it may gain methods. */
  @DoNotInherit
  public interface Progress {
    /** Returns the number of entities that were verified to be equal in both journals. */
    long entities();

    /** Returns the total number of entities to migrate. */
    long allEntities();

    /** Returns the number of events of the verified entities. */
    long events();

    /**
     * Returns the number of events that this migration instance has written, which excludes those
     * that an earlier, interrupted run had copied.
     */
    long copiedEvents();

    /** Returns the number of verified entities that have a snapshot. */
    long snapshots();

    /** Returns the number of verified entities that have a durable state. */
    long states();

    /**
     * Returns the names of the source's projections that have handled all their events. The list is
     * empty except in the result of {@link JournalMigration#finish()}.
     */
    List<String> projections();
  }

  private record MigrationProgress(
      long entities,
      long allEntities,
      long events,
      long copiedEvents,
      long snapshots,
      long states,
      List<String> projections)
      implements Progress {}

  private final ActorSystem<?> system;
  private final MigrationPlan plan;
  private final Consumer<Progress> listener;
  private @Nullable MigrationRunner runner;

  private JournalMigration(ActorSystem<?> system, MigrationPlan plan, Consumer<Progress> listener) {
    this.system = system;
    this.plan = plan;
    this.listener = listener;
  }

  /**
   * Creates a migration. Nothing is copied until you call {@link #catchUp()} or {@link #finish()}.
   *
   * @param system the typed or classic actor system in which both journals are configured
   * @param source the source journal
   * @param target the target journal
   * @param options what to migrate, and which checks to relax
   * @param progress called after each entity and each batch of events, never concurrently
   * @throws IllegalArgumentException if the source and the target are the same journal
   */
  public static JournalMigration of(
      ClassicActorSystemProvider system,
      Plugins source,
      Plugins target,
      Options options,
      Consumer<Progress> progress) {
    Config config = system.classicSystem().settings().config();
    if (source.toPluginIds().storageId(config).equals(target.toPluginIds().storageId(config))) {
      throw new IllegalArgumentException(
          "source and target are the same journal: " + target.journal());
    }
    return new JournalMigration(
        Adapter.toTyped(system.classicSystem()),
        new MigrationPlan(
            source.toPluginIds(),
            target.toPluginIds(),
            options.ids,
            options.tags,
            options.acceptedRisks.contains(Risk.UNORDERED_TAGS),
            options.ignoredProjections,
            new SourceRequirements(
                options.projections,
                !options.acceptedRisks.contains(Risk.DELETED_WITHOUT_SNAPSHOT),
                options.ids.isEmpty() && !options.acceptedRisks.contains(Risk.LEAVE_SOURCE_OPEN))),
        progress);
  }

  /**
   * Migrates the given entities in one step, as {@link #finish()} does. The entities must be
   * stopped.
   *
   * @param system the typed or classic actor system in which both journals are configured
   * @param source the source journal
   * @param target the target journal
   * @param ids the persistence IDs to migrate
   * @param tags the event tags to preserve; see {@link Options#withTags}
   * @param progress called after each entity and each batch of events, never concurrently
   */
  public static CompletionStage<Progress> run(
      ClassicActorSystemProvider system,
      Plugins source,
      Plugins target,
      Source<String, NotUsed> ids,
      Set<String> tags,
      Consumer<Progress> progress) {
    return ids.runWith(ForeignStages.detachSink(Sink.seq()), system)
        .thenApply(
            persistenceIds ->
                Options.of(Set.of())
                    .withPersistenceIds(new HashSet<>(persistenceIds))
                    .withTags(tags))
        .thenCompose(options -> of(system, source, target, options, progress).finish());
  }

  /**
   * Lists the persistence IDs of a journal. The list is complete for Tidemark, JDBC and R2DBC.
   * Other plugins may omit an entity whose events were all deleted, even if it has a snapshot.
   */
  public static Source<String, NotUsed> idsOf(ClassicActorSystemProvider system, Plugins journal) {
    return Source.single(journal.toPluginIds())
        .mapAsync(
            1,
            it ->
                runOnDedicatedThread(
                    () -> it.listPersistenceIds(Adapter.toTyped(system.classicSystem()))))
        .mapConcat(persistenceIds -> persistenceIds);
  }

  /**
   * Copies and verifies what the source contains now. The application may keep writing meanwhile.
   * Later calls on the same instance copy only what has changed.
   */
  public CompletionStage<Progress> catchUp() {
    return runExclusively(
        activeRunner -> {
          activeRunner.catchUp();
          return List.of();
        });
  }

  /**
   * Copies the remaining data, and succeeds only if both journals are equal. Stop all entities
   * first.
   *
   * <p>The stage fails with {@link ErrorCode#MIGRATION_NOT_READY} if an entity writes meanwhile, or
   * if an outbox or a projection with offsets in the source is behind. In that case, remove the
   * cause and call this method again.
   *
   * <p>After a migration of all entities, the source rejects writes, unless you have accepted
   * {@link Risk#LEAVE_SOURCE_OPEN}.
   */
  public CompletionStage<Progress> finish() {
    return finish(Duration.ZERO);
  }

  /**
   * Finishes like {@link #finish()}, but only if the source stays unchanged for at least the given
   * time.
   */
  CompletionStage<Progress> finish(Duration quietPeriod) {
    return runExclusively(it -> it.finish(quietPeriod));
  }

  /**
   * Returns whether the source provides only the named entities and tags, and no durable states.
   */
  synchronized boolean isSourcePartial() {
    return getOrCreateRunner().isSourcePartial();
  }

  /**
   * Runs an operation in the background, never concurrently with another, and returns the progress
   * afterwards.
   *
   * @param work runs the operation, and returns the names of the projections that have caught up
   */
  private CompletionStage<Progress> runExclusively(Function<MigrationRunner, List<String>> work) {
    return runOnDedicatedThread(
        () -> {
          synchronized (this) {
            List<String> projections = work.apply(getOrCreateRunner());
            return progressOf(getOrCreateRunner().counts(), projections);
          }
        });
  }

  /** Returns the runner. The first call creates it, which connects to both journals and blocks. */
  private MigrationRunner getOrCreateRunner() {
    if (runner == null) {
      runner = new MigrationRunner(system, plan, it -> listener.accept(progressOf(it, List.of())));
    }
    return runner;
  }

  private static Progress progressOf(MigrationRunner.Counts counts, List<String> projections) {
    return new MigrationProgress(
        counts.entities(),
        counts.allEntities(),
        counts.events(),
        counts.copiedEvents(),
        counts.snapshots(),
        counts.states(),
        projections);
  }

  /** Runs the work on a dedicated thread, because it may block for hours. */
  private static <T> CompletionStage<T> runOnDedicatedThread(Supplier<T> work) {
    ExecutorService executor = Executors.newSingleThreadExecutor();
    try {
      return CompletableFuture.supplyAsync(work, executor);
    } finally {
      executor.shutdown();
    }
  }
}
