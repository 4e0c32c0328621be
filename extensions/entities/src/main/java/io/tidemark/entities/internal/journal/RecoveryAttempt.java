package io.tidemark.entities.internal.journal;

import akka.actor.ActorRef;
import akka.actor.NoSerializationVerificationNeeded;
import io.tidemark.common.ErrorCode;
import io.tidemark.common.JournalException;
import io.tidemark.internal.entityjournal.EntityHeads;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The state that the snapshot plugin and the journal plugin share during one recovery of a
 * persistent actor, from the grant of Akka's recovery permit until the permit is returned. This
 * class is thread-safe.
 *
 * <p>Akka loads the snapshot and the events separately, and does not check that they fit together.
 * If the actor has not loaded a snapshot, for example because the load failed, and the events that
 * this snapshot covers are already deleted, this class fails the recovery instead of letting it
 * produce a wrong state. It also discards the rest of a replay after the actor has restarted. If
 * the search for a snapshot finds none, the replay reuses the highest event sequence number that
 * the search has read, which saves a request.
 */
final class RecoveryAttempt {
  /**
   * Tells the actor that manages the permits that another recovery may use this recovery's permit.
   */
  record LendPermit(RecoveryAttempt attempt) implements NoSerializationVerificationNeeded {}

  /** Requests a lent permit back. The future completes when the recovery may continue. */
  record ReclaimPermit(RecoveryAttempt attempt, CompletableFuture<Void> granted)
      implements NoSerializationVerificationNeeded {}

  private final ActorRef actor;
  private final @Nullable ActorRef permitsActor;
  private volatile Supplier<CompletionStage<Long>> newestSnapshotLookup =
      () -> CompletableFuture.completedFuture(0L);

  /**
   * The highest deleted sequence number that {@link #requireNoGap} has last checked, which saves a
   * snapshot lookup for each further page.
   */
  private volatile long checkedDeletedTo;

  private boolean hasEnded;
  private volatile Optional<StampedHeads> heads = Optional.empty();

  private record StampedHeads(EntityHeads heads, LocalWriteTracker.Stamp stamp) {}

  /**
   * Begins a recovery of the given persistent actor.
   *
   * @param permitsActor the actor that manages the permits, or null if this recovery keeps its
   *     permit throughout, because no other recovery was waiting for a permit
   */
  RecoveryAttempt(ActorRef actor, @Nullable ActorRef permitsActor) {
    this.actor = actor;
    this.permitsActor = permitsActor;
  }

  ActorRef actor() {
    return actor;
  }

  /**
   * Lends the permit to other entities during a lookup that reads no records. The returned stage
   * completes when this attempt has a permit again. See {@link RecoveryPermits}.
   */
  <T> CompletionStage<T> lendPermitDuring(CompletionStage<T> lookup) {
    ActorRef permits = permitsActor;
    if (permits == null || lookup.toCompletableFuture().isDone()) {
      return lookup;
    }
    CompletableFuture<Void> granted = new CompletableFuture<>();
    permits.tell(new LendPermit(this), actor);
    lookup.whenComplete((result, failure) -> permits.tell(new ReclaimPermit(this, granted), actor));
    return granted.thenCompose(done -> lookup);
  }

  /**
   * Sends a replay message unless this recovery has ended. A restarted actor keeps its reference,
   * and would otherwise apply the rest of the old replay to its new state.
   */
  synchronized void tell(Object message) {
    if (!hasEnded) {
      actor.tell(message, ActorRef.noSender());
    }
  }

  synchronized void end() {
    hasEnded = true;
  }

  synchronized boolean hasEnded() {
    return hasEnded;
  }

  /**
   * Records that the actor recovers from snapshots, and how {@link #requireNoGap} can find a
   * snapshot that the actor has missed.
   *
   * @param lookup looks up the sequence number of the snapshot that the actor would load now, or 0
   *     if there is none
   */
  void setSnapshotLookup(Supplier<CompletionStage<Long>> lookup) {
    newestSnapshotLookup = lookup;
  }

  /**
   * Keeps the sequence numbers and offsets that the snapshot lookup has read, for the replay to
   * reuse. The stamp must have been taken before that lookup.
   */
  void rememberHeads(EntityHeads entityHeads, LocalWriteTracker.Stamp stamp) {
    heads = Optional.of(new StampedHeads(entityHeads, stamp));
  }

  /**
   * Returns the entity's last sequence numbers and offsets as the snapshot lookup has read them.
   * The result is empty if none were kept, or if this node may have written events of the entity
   * since.
   */
  Optional<EntityHeads> validHeads(String persistenceId, LocalWriteTracker writeTracker) {
    return heads
        .filter(it -> writeTracker.validate(persistenceId, it.stamp()))
        .map(StampedHeads::heads);
  }

  /**
   * Fails if events of this replay were deleted and the actor has missed a newer snapshot, because
   * the actor would then recover a wrong state.
   */
  CompletionStage<Void> requireNoGap(
      String persistenceId, long fromSequenceNr, long deletedToSequenceNr) {
    if (deletedToSequenceNr < fromSequenceNr || deletedToSequenceNr == checkedDeletedTo) {
      return CompletableFuture.completedFuture(null);
    }
    checkedDeletedTo = deletedToSequenceNr;
    return newestSnapshotLookup
        .get()
        .thenAccept(
            snapshotSequenceNr -> {
              if (snapshotSequenceNr >= Math.max(1, fromSequenceNr)) {
                throw new JournalException(
                    ErrorCode.SNAPSHOT_NOT_FOUND,
                    "Entity %s: its events up to %s are deleted, and the recovery lacks snapshot %s. Its load has failed, or another instance has just saved it; the entity must recover again"
                        .formatted(persistenceId, deletedToSequenceNr, snapshotSequenceNr));
              }
            });
  }
}
