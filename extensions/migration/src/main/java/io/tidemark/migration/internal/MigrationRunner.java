package io.tidemark.migration.internal;

import akka.actor.typed.ActorSystem;
import io.tidemark.common.ErrorCode;
import io.tidemark.common.JournalException;
import io.tidemark.entities.internal.journal.PayloadSerialization;
import io.tidemark.internal.dispatch.FailureCauses;
import io.tidemark.internal.entityjournal.IndexKey;
import io.tidemark.internal.entityjournal.JournalRecord.State;
import io.tidemark.internal.entityjournal.projection.ProjectionRecord;
import io.tidemark.internal.entityjournal.projection.ProjectionRecordId;
import io.tidemark.internal.entityjournal.store.SnapshotStore.Snapshot;
import io.tidemark.migration.internal.RecoveryVerifier.VerifiedEvents;
import io.tidemark.migration.internal.journal.EntityFingerprint;
import io.tidemark.migration.internal.journal.GenericPluginJournal;
import io.tidemark.migration.internal.journal.MigrationErrors;
import io.tidemark.migration.internal.journal.OutboxOffsets;
import io.tidemark.migration.internal.journal.ProjectionProgress;
import io.tidemark.migration.internal.journal.StoredJournal;
import io.tidemark.migration.internal.journal.TidemarkJournal;
import io.tidemark.migration.internal.sql.JdbcJournal;
import io.tidemark.migration.internal.sql.PluginTable;
import io.tidemark.migration.internal.sql.SqlJournal;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Runs a migration from one Akka Persistence journal to another, by copying entities and verifying
 * that they are equal in both.
 *
 * <p>To keep the downtime short, it works in rounds, each of which handles the entities that have
 * changed since they were last verified. {@link #catchUp} runs a round while the application is
 * still writing. {@link #finish} runs the last round after the application has stopped, checks that
 * projections have processed all events, carries their offsets over, and by default makes the
 * source reject further writes. Both methods block, and must not run concurrently.
 */
public final class MigrationRunner {
  private static final int THREADS = 16;

  /**
   * The progress so far. Except for {@code allEntities} and {@code copiedEvents}, only verified
   * entities count.
   */
  public record Counts(
      long entities,
      long allEntities,
      long events,
      long copiedEvents,
      long snapshots,
      long states) {
    static final Counts ZERO =
        new Counts(
            /* entities= */ 0,
            /* allEntities= */ 0,
            /* events= */ 0,
            /* copiedEvents= */ 0,
            /* snapshots= */ 0,
            /* states= */ 0);
  }

  /**
   * An entity that was found to be equal in both journals.
   *
   * @param fingerprint the entity's fingerprint in the source when it was verified
   * @param lacksSnapshot whether the entity has deleted events that no snapshot covers
   */
  private record VerifiedEntity(
      EntityFingerprint fingerprint,
      long events,
      boolean hasSnapshot,
      boolean hasState,
      boolean lacksSnapshot) {}

  private final MigrationPlan plan;
  private final Consumer<Counts> listener;
  private final StoredJournal source;
  private final StoredJournal target;
  private final RecoveryVerifier verifier;
  private final ConcurrentWriterDetector writerDetector;

  /** Whether the target was empty at the start, or contained only copies from an earlier run. */
  private final boolean hadOnlyCopies;

  /** The persistence IDs to verify, including those found only in the target. */
  private final Set<String> idsToVerify = ConcurrentHashMap.newKeySet();

  private final Map<String, VerifiedEntity> verified = new ConcurrentHashMap<>();

  /**
   * The events verified so far, so that a constantly changing entity is not checked from the start
   * in each round.
   */
  private final Map<String, VerifiedEvents> verifiedEvents = new ConcurrentHashMap<>();

  private final AtomicLong copiedEventCount = new AtomicLong();
  private Counts counts = Counts.ZERO;

  /** Opens both journals, and checks the prerequisites of the migration. */
  public MigrationRunner(ActorSystem<?> system, MigrationPlan plan, Consumer<Counts> listener) {
    this.plan = plan;
    this.listener = listener;
    source = plan.openSource(system);
    try {
      // Check the prerequisites now, so that a problem does not first appear during the downtime.
      plan.requirements().requireClosable(source);
      if (source instanceof SqlJournal tables) {
        tables.checkRowSizes();
      }
      if (source instanceof TidemarkJournal && !plan.requirements().projections().isEmpty()) {
        // This scan also finds the outboxes, which the next check treats as projections.
        source.readFingerprints();
      }
      plan.requirements().requireProjectionOffsets(checkProjectionsCaughtUp().keySet());
      target = plan.openTarget(system, source);
    } finally {
      source.disconnect();
    }
    try {
      writerDetector = new ConcurrentWriterDetector(target, plan.ids());
      idsToVerify.addAll(target.readFingerprints().keySet());
    } finally {
      target.disconnect();
    }
    if (target instanceof TidemarkJournal replicated && replicated.wasClosedAfterFinish()) {
      throw MigrationErrors.invalidSettings(
          "This migration has finished before, and the entities have since moved on from %s. Migrate from the journal that has them now, into an empty target",
          target.name());
    }
    hadOnlyCopies = target.hasOnlyCopies(idsToVerify);
    if (plan.ids().isPresent()) {
      idsToVerify.clear();
      idsToVerify.addAll(plan.ids().get());
    } else if (!(source instanceof JdbcJournal jdbc)
        || jdbc.hasDatabase(plan.sourcePlugins().query())) {
      idsToVerify.addAll(plan.sourcePlugins().queryPersistenceIds(system));
    }
    PayloadSerialization payloads = new PayloadSerialization(system);
    Predicate<String> isVisibleTag =
        tag -> !(target instanceof GenericPluginJournal) || plan.tags().contains(tag);
    verifier =
        new RecoveryVerifier(
            source,
            target,
            new StoredDataComparison(
                payloads, source.characteristics(), target.characteristics(), isVisibleTag),
            payloads);
  }

  public synchronized Counts counts() {
    return counts;
  }

  /**
   * Returns whether the source provides only the named entities and tags, and no durable states.
   */
  public boolean isSourcePartial() {
    return source instanceof GenericPluginJournal;
  }

  /** Runs one round of copying and verification while the application may still be writing. */
  public void catchUp() {
    if (isSourcePartial() && !plan.tags().isEmpty()) {
      throw MigrationErrors.invalidSettings(
          "%s may show a tag later than its event. Stop the application, and copy everything at once",
          source.name());
    }
    try {
      runRound(readSourceFingerprints(), /* isLastRound= */ false);
    } finally {
      disconnect();
    }
  }

  /**
   * Runs the last round. It fails with {@link ErrorCode#MIGRATION_NOT_READY} if the source is still
   * changing or a projection is behind, and can then be repeated.
   *
   * @param quietPeriod how long the source must stay unchanged
   * @return the names of the projections that have handled all their events
   */
  public List<String> finish(Duration quietPeriod) {
    try {
      Map<String, EntityFingerprint> initialFingerprints = readSourceFingerprints();
      CompletableFuture<Boolean> quietPeriodElapsed =
          new CompletableFuture<Boolean>()
              .completeOnTimeout(true, quietPeriod.toMillis(), TimeUnit.MILLISECONDS);
      // An update in place would have gone unnoticed in such a journal, so verify everything again.
      if (!source.detectsEdits() || !target.detectsEdits()) {
        verified.values().forEach(it -> updateCounts(it, -1));
        verified.clear();
        verifiedEvents.clear();
      }
      runRound(initialFingerprints, /* isLastRound= */ true);
      quietPeriodElapsed.join();
      List<String> caughtUp = new ArrayList<>();
      List<String> behind = new ArrayList<>();
      Map<String, ProjectionProgress> caughtUpByName = checkProjectionsCaughtUp();
      plan.requirements().requireProjectionOffsets(caughtUpByName.keySet());
      caughtUpByName.forEach(
          (name, progress) -> {
            if (progress.isCaughtUp()) {
              caughtUp.add(name);
            } else {
              behind.add(name);
            }
          });
      writerDetector.requireUnchanged();
      requireSourceUnchanged(initialFingerprints);
      behind.removeAll(plan.ignoredProjections());
      if (!behind.isEmpty()) {
        throw notReadyError(
            "The projections %s have not handled all their events. Let the old application run without requests until they have. For one that you will rebuild or drop, add --ignore-projection=NAME"
                .formatted(behind));
      }
      if (plan.requirements().closesSource()) {
        // Close the source only after the checks, so that a premature attempt to finish does not
        // make a running application's writes fail.
        source.setClosedToWrites(true);
        requireSourceUnchanged(initialFingerprints);
      }
      carryOverProjections(caughtUpByName);
      target.markMigrationFinished(plan.ids().isEmpty());
      if (plan.ids().isEmpty()) {
        target.setClosedToWrites(false);
      }
      return caughtUp;
    } finally {
      disconnect();
    }
  }

  /**
   * Stores offsets that let the listed projections continue after the copied events, and all others
   * begin before them, if the target is a replicated journal. This is skipped if only some entities
   * were migrated, or if the migration has finished before, because the projections could then skip
   * events that the application has written to the target.
   */
  private void carryOverProjections(Map<String, ProjectionProgress> progressByName) {
    if (!(target instanceof TidemarkJournal replicated)
        || plan.ids().isPresent()
        || replicated.isMigrationFinished()) {
      return;
    }
    Map<String, List<IndexKey>> selections = new HashMap<>();
    Map<ProjectionRecordId, ProjectionRecord> portable = new HashMap<>();
    if (source instanceof TidemarkJournal replicatedSource) {
      // These projections have offsets for the source, which would make them reject the target.
      progressByName.keySet().forEach(name -> selections.put(name, List.of()));
      portable.putAll(replicatedSource.projectionOffsets().portableRecords());
    } else if (source instanceof SqlJournal tables) {
      portable.putAll(tables.portableProjectionRecords());
    }
    progressByName.forEach(
        (name, progress) -> {
          if (plan.requirements().projections().contains(name)) {
            selections.put(name, progress.selections());
          }
        });
    selections.keySet().removeIf(name -> name.startsWith(OutboxOffsets.NAME_PREFIX));
    replicated.projectionOffsets().carryOver(selections, portable);
  }

  /**
   * Throws if the source has changed since these fingerprints were read, or if an entity is still
   * unverified.
   */
  private void requireSourceUnchanged(Map<String, EntityFingerprint> initialFingerprints) {
    if (!readSourceFingerprints().equals(initialFingerprints)
        || !verified.keySet().equals(idsToVerify)) {
      throw notReadyError(
          "The source has changed during the check. Stop the application on all nodes");
    }
  }

  /**
   * Returns, by name, whether each projection with offsets in the source has processed all its
   * events.
   */
  private Map<String, ProjectionProgress> checkProjectionsCaughtUp() {
    if (source instanceof TidemarkJournal replicated) {
      return replicated.checkProjectionsCaughtUp(
          id -> plan.ids().map(it -> it.contains(id)).orElse(true));
    }
    return source instanceof SqlJournal tables ? tables.checkProjectionsCaughtUp() : Map.of();
  }

  private static JournalException notReadyError(String reason) {
    return new JournalException(ErrorCode.MIGRATION_NOT_READY, reason);
  }

  private void disconnect() {
    source.disconnect();
    target.disconnect();
  }

  /**
   * Reads the fingerprints of the entities to migrate. Throws if there are none, which suggests
   * wrong settings.
   */
  private Map<String, EntityFingerprint> readSourceFingerprints() {
    Map<String, EntityFingerprint> fingerprints = source.readFingerprints();
    plan.ids().ifPresent(fingerprints.keySet()::retainAll);
    if (fingerprints.isEmpty()) {
      throw MigrationErrors.invalidSettings(
          "The source %s has no entities to copy. Check its settings", source.name());
    }
    return fingerprints;
  }

  /**
   * Copies and verifies the entities that are new, or have changed since they were last verified.
   */
  private void runRound(Map<String, EntityFingerprint> fingerprints, boolean isLastRound) {
    idsToVerify.addAll(fingerprints.keySet());
    // When all entities are migrated, also consider those that exist only in the target. If the
    // application wrote them, verification will fail, so copying would only do damage.
    boolean isInUse =
        target.isInUse(List.copyOf(plan.ids().isEmpty() ? idsToVerify : fingerprints.keySet()));
    boolean mayRemove = hadOnlyCopies && !target.isMigrationFinished();
    if (target instanceof SqlJournal tables) {
      if (source instanceof TidemarkJournal replicated
          && replicated.wasClosed()
          && tables.tablesToClose().anyMatch(PluginTable::isClosed)) {
        throw MigrationErrors.invalidSettings(
            "Migrations have closed both %s and %s. Let the last one finish, and then migrate from the journal that has the entities now",
            source.name(), target.name());
      }
      // If an earlier migration has closed these tables, they would reject the copied rows too.
      target.setClosedToWrites(false);
    } else if (hadOnlyCopies && !isInUse && plan.ids().isEmpty()) {
      // An application that is started too early must not write to the incomplete copy.
      target.setClosedToWrites(true);
    }
    List<String> changed =
        idsToVerify.stream()
            .filter(
                id ->
                    !verified.containsKey(id)
                        || !verified.get(id).fingerprint().equals(fingerprints.get(id)))
            .toList();
    changed.forEach(
        id -> Optional.ofNullable(verified.remove(id)).ifPresent(it -> updateCounts(it, -1)));
    writerDetector.requireUnchanged();
    writerDetector.allowChangesTo(changed);
    Map<String, String> failures = new ConcurrentSkipListMap<>();
    EntityCopier copier =
        new EntityCopier(
            verifier,
            mayRemove,
            fingerprints,
            events -> {
              copiedEventCount.addAndGet(events);
              reportProgress();
            });
    forEachInParallel(
        changed,
        failures,
        id -> {
          if (!isInUse && !target.isWrittenByOthers(id)) {
            copier.prepareEntity(
                id,
                verifiedEvents.getOrDefault(id, VerifiedEvents.NONE).deletedTo(),
                () -> verifiedEvents.remove(id));
          }
        });
    if (target.characteristics().contains(StoredJournal.Characteristic.GLOBAL_ORDER)) {
      copier.copyEventsInGlobalOrder();
    }
    forEachInParallel(changed, failures, copier::copyEvents);
    writerDetector.requireUnchanged();
    if (target instanceof GenericPluginJournal generic) {
      generic.reloadTags();
    }
    forEachInParallel(
        changed,
        failures,
        id -> {
          EntityFingerprint fingerprint = fingerprints.getOrDefault(id, EntityFingerprint.NONE);
          VerifiedEvents earlier =
              Objects.requireNonNullElse(verifiedEvents.remove(id), VerifiedEvents.NONE);
          VerifiedEvents checkedEvents = verifier.verifyEvents(id, fingerprint, earlier);
          verifiedEvents.put(id, checkedEvents);
          try {
            verifySnapshotAndState(id, fingerprint, checkedEvents);
          } catch (JournalException e) {
            // The application may have replaced a snapshot or state meanwhile. The next round
            // copies it.
            if (isLastRound || !mayRemove || !MigrationErrors.mayBeConcurrentChange(e)) {
              throw e;
            }
          }
        });
    reportProgress();
    if (!failures.isEmpty()) {
      // Ignore mismatches of entities that changed during this round. The next round copies them.
      Map<String, EntityFingerprint> currentFingerprints = readSourceFingerprints();
      failures
          .keySet()
          .removeIf(id -> !Objects.equals(fingerprints.get(id), currentFingerprints.get(id)));
    }
    if (!failures.isEmpty()) {
      throw new JournalException(
          ErrorCode.MIGRATION_MISMATCH,
          "%s. Entities that differ: %s. If the application has already worked on the target, keep the target: it has the newer data. Otherwise, as after a trial or an edit of copied events, begin again with an empty target"
              .formatted(
                  String.join(". ", failures.values().stream().limit(5).toList()),
                  failures.size()));
    }
    plan.requirements()
        .requireSnapshots(
            verified.entrySet().stream()
                .filter(entry -> entry.getValue().lacksSnapshot())
                .map(Map.Entry::getKey));
  }

  /**
   * Completes the verification of an entity whose events are equal, by comparing its highest
   * sequence number, latest snapshot and durable state.
   */
  private void verifySnapshotAndState(
      String id, EntityFingerprint fingerprint, VerifiedEvents checkedEvents) {
    verifier.verifyHighestSequenceNr(id, fingerprint);
    Optional<Snapshot> snapshot = verifier.verifySnapshot(id);
    Optional<State> state = verifier.verifyState(id);
    if (!fingerprint.matches(snapshot, state)) {
      throw MigrationErrors.entityMismatch(
          id, "its snapshot or state has changed during the check");
    }
    VerifiedEntity result =
        new VerifiedEntity(
            fingerprint,
            checkedEvents.count(),
            snapshot.isPresent(),
            state.flatMap(State::value).isPresent(),
            checkedEvents.deletedTo() > snapshot.map(Snapshot::sequenceNr).orElse(0L));
    if (fingerprint == EntityFingerprint.NONE) {
      // Neither journal has data of this entity, so it does not count.
      idsToVerify.remove(id);
      verifiedEvents.remove(id);
    } else {
      verified.put(id, result);
      updateCounts(result, 1);
      reportProgress();
    }
  }

  /**
   * Adds a verified entity to the counts if {@code sign} is 1, or subtracts it if {@code sign} is
   * -1.
   */
  private synchronized void updateCounts(VerifiedEntity entity, int sign) {
    counts =
        new Counts(
            counts.entities() + sign,
            idsToVerify.size(),
            counts.events() + sign * entity.events(),
            copiedEventCount.get(),
            counts.snapshots() + (entity.hasSnapshot() ? sign : 0),
            counts.states() + (entity.hasState() ? sign : 0));
  }

  private synchronized void reportProgress() {
    counts =
        new Counts(
            counts.entities(),
            idsToVerify.size(),
            counts.events(),
            copiedEventCount.get(),
            counts.snapshots(),
            counts.states());
    listener.accept(counts);
  }

  /**
   * Processes entities in parallel, skipping those that have already failed. A failure that a
   * concurrent write could explain is recorded for its entity, while any other aborts all workers.
   */
  private static void forEachInParallel(
      List<String> ids, Map<String, String> failures, Consumer<String> work) {
    AtomicInteger nextIndex = new AtomicInteger();
    Runnable worker =
        () -> {
          for (int i = nextIndex.getAndIncrement();
              i < ids.size();
              i = nextIndex.getAndIncrement()) {
            try {
              if (!failures.containsKey(ids.get(i))) {
                work.accept(ids.get(i));
              }
            } catch (RuntimeException e) {
              if (!MigrationErrors.mayBeConcurrentChange(e)) {
                nextIndex.set(ids.size());
                throw e;
              }
              failures.put(ids.get(i), FailureCauses.unwrap(e).getMessage());
            }
          }
        };
    ExecutorService threads = Executors.newFixedThreadPool(THREADS);
    try {
      CompletableFuture.allOf(
              Stream.generate(() -> CompletableFuture.runAsync(worker, threads))
                  .limit(Math.min(THREADS, ids.size()))
                  .toArray(CompletableFuture<?>[]::new))
          .join();
    } finally {
      threads.shutdown();
    }
  }
}
