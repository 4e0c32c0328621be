package io.tidemark.migration;

import akka.NotUsed;
import akka.actor.typed.ActorSystem;
import akka.stream.javadsl.Sink;
import akka.stream.javadsl.Source;
import io.tidemark.common.ErrorCode;
import io.tidemark.common.JournalException;
import io.tidemark.entities.JournalOffset;
import io.tidemark.entities.JournalQueries;
import io.tidemark.entities.internal.journal.JournalPlugin;
import io.tidemark.entities.internal.journal.SnapshotPlugin;
import io.tidemark.migration.internal.MigrationPlan;
import io.tidemark.migration.internal.MigrationRunner;
import io.tidemark.migration.internal.SourceRequirements;
import java.time.Duration;
import java.util.HashSet;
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
 * Copies the events, latest snapshots and durable states of one journal to another, and proves that
 * both are equal. It changes no data of the source. After an interruption, a new instance copies
 * what is missing. {@link MigrationCommand} is its command line; see
 * docs/how-to/journal-migration.md.
 *
 * <p>Its stages fail with a {@link JournalException}. Thread-safe: each call waits for earlier
 * ones.
 */
public final class JournalMigration {
  /** The IDs of a journal's plugins. That of its durable states follows from them. */
  public record Plugins(String journal, String query, String snapshotStore) {
    /** The replicated journal. */
    public static final Plugins TIDEMARK =
        new Plugins(JournalPlugin.ID, JournalQueries.IDENTIFIER, SnapshotPlugin.ID);

    public static final Plugins JDBC =
        new Plugins("jdbc-journal", "jdbc-read-journal", "jdbc-snapshot-store");

    /** The migration also needs PostgreSQL's JDBC driver for it. */
    public static final Plugins R2DBC =
        new Plugins(
            "akka.persistence.r2dbc.journal",
            "akka.persistence.r2dbc.query",
            "akka.persistence.r2dbc.snapshot");

    MigrationPlan.Side side() {
      return new MigrationPlan.Side(journal, query, snapshotStore);
    }
  }

  /**
   * @param ids the entities to copy; empty for all. Another source than Tidemark, JDBC and R2DBC
   *     needs them
   * @param tags such a source keeps only these, because Akka cannot list them
   * @param projections the old names of those that keep their read model. The source must have
   *     their offsets
   * @param ignoredProjections the names of those that need not have handled all events
   */
  public record Options(
      Optional<Set<String>> ids,
      Set<String> tags,
      Set<String> projections,
      Set<String> ignoredProjections,
      Set<Risk> accepted) {
    /** All entities, with all checks. */
    public static Options of(Set<String> projections) {
      return new Options(Optional.empty(), Set.of(), projections, Set.of(), Set.of());
    }

    /** The same with these as the accepted risks. */
    public Options accepting(Risk... risks) {
      return new Options(ids, tags, projections, ignoredProjections, Set.of(risks));
    }
  }

  /** A migration takes none of these unless it is accepted. Each is an option of the command. */
  public enum Risk {
    /** A tag of JDBC loses its order across entities. */
    UNORDERED_TAGS,
    /** No snapshot covers the deleted events of an entity. */
    DELETED_WITHOUT_SNAPSHOT,
    /** The source still accepts writes afterwards, as a trial needs. The target lacks them. */
    LEAVE_SOURCE_OPEN
  }

  /**
   * @param entities those that are proven equal, of {@code allEntities}. The events, snapshots and
   *     states are theirs
   * @param copiedEvents those that this instance has written
   * @param projections the source's projections that have handled all their events; empty before
   *     the end
   */
  public record Progress(
      long entities,
      long allEntities,
      long events,
      long copiedEvents,
      long snapshots,
      long states,
      List<String> projections) {}

  private final ActorSystem<?> system;
  private final MigrationPlan plan;
  private final Consumer<Progress> listener;
  private @Nullable MigrationRunner rounds;

  private JournalMigration(ActorSystem<?> system, MigrationPlan plan, Consumer<Progress> listener) {
    this.system = system;
    this.plan = plan;
    this.listener = listener;
  }

  /**
   * Starts nothing yet.
   *
   * @param progress called after each entity and each batch of events, one call at a time
   */
  public static JournalMigration of(
      ActorSystem<?> system,
      Plugins from,
      Plugins to,
      Options options,
      Consumer<Progress> progress) {
    if (from.journal().equals(to.journal())) {
      throw new IllegalArgumentException("source and target are the same journal: " + to.journal());
    }
    return new JournalMigration(
        system,
        new MigrationPlan(
            from.side(),
            to.side(),
            options.ids(),
            options.tags(),
            options.accepted().contains(Risk.UNORDERED_TAGS),
            options.ignoredProjections(),
            new SourceRequirements(
                options.projections(),
                !options.accepted().contains(Risk.DELETED_WITHOUT_SNAPSHOT),
                options.ids().isEmpty() && !options.accepted().contains(Risk.LEAVE_SOURCE_OPEN))),
        progress);
  }

  /**
   * Migrates these entities in one step, with {@link #finish}. See {@link Options} for the tags.
   */
  public static CompletionStage<Progress> run(
      ActorSystem<?> system,
      Plugins from,
      Plugins to,
      Source<String, NotUsed> ids,
      Set<String> tags,
      Consumer<Progress> progress) {
    return ids.runWith(Sink.seq(), system)
        .thenApply(
            all -> new Options(Optional.of(new HashSet<>(all)), tags, Set.of(), Set.of(), Set.of()))
        .thenCompose(options -> of(system, from, to, options, progress).finish());
  }

  /**
   * All entities of Tidemark, JDBC or R2DBC. Another plugin may leave out those without undeleted
   * events, although they have a snapshot.
   */
  public static Source<String, NotUsed> idsOf(ActorSystem<?> system, Plugins journal) {
    return Source.single(journal.side())
        .mapAsync(1, it -> onOwnThread(() -> it.allIds(system)))
        .mapConcat(all -> all);
  }

  /**
   * Copies and checks what the source has now, while the application may write to it. Later calls
   * of this instance take only what has changed since.
   */
  public CompletionStage<Progress> catchUp() {
    return step(
        it -> {
          it.catchUp();
          return List.of();
        });
  }

  /**
   * Copies the rest, and completes only if both journals are equal. No entity may write meanwhile.
   * It fails with {@link ErrorCode#INVALID_UPDATE_VERSION} if one has, or if a projection with
   * offsets in the source, or an outbox, is behind. Then call it again later. After a copy of all
   * entities, the source refuses writes.
   */
  public CompletionStage<Progress> finish() {
    return finish(Duration.ZERO);
  }

  CompletionStage<Progress> finish(Duration quiet) {
    return step(it -> it.finish(quiet));
  }

  synchronized boolean isPartial() {
    return rounds().isPartial();
  }

  private CompletionStage<Progress> step(Function<MigrationRunner, List<String>> work) {
    return onOwnThread(
        () -> {
          synchronized (this) {
            List<String> projections = work.apply(rounds());
            return progressOf(rounds().counts(), projections);
          }
        });
  }

  private MigrationRunner rounds() {
    if (rounds == null) {
      rounds =
          new MigrationRunner(
              system,
              plan,
              it -> JournalOffset.of(it)::isAfter,
              it -> listener.accept(progressOf(it, List.of())));
    }
    return rounds;
  }

  private static Progress progressOf(MigrationRunner.Counts it, List<String> projections) {
    return new Progress(
        it.entities(),
        it.allEntities(),
        it.events(),
        it.copiedEvents(),
        it.snapshots(),
        it.states(),
        projections);
  }

  /** The work may block for hours. */
  private static <T> CompletionStage<T> onOwnThread(Supplier<T> work) {
    ExecutorService thread = Executors.newSingleThreadExecutor();
    try {
      return CompletableFuture.supplyAsync(work, thread);
    } finally {
      thread.shutdown();
    }
  }
}
