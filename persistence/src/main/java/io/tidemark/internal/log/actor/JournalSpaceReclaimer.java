package io.tidemark.internal.log.actor;

import akka.actor.typed.DispatcherSelector;
import akka.actor.typed.javadsl.ActorContext;
import akka.actor.typed.javadsl.Adapter;
import akka.actor.typed.javadsl.Behaviors;
import akka.persistence.DeleteMessagesFailure;
import akka.persistence.JournalProtocol.DeleteMessagesTo;
import akka.persistence.Persistence;
import com.typesafe.config.ConfigFactory;
import io.tidemark.internal.log.LogState;
import io.tidemark.internal.supervision.ActorFailurePolicy;
import io.tidemark.internal.supervision.BackgroundFailures;
import io.tidemark.internal.text.EscapingLogger;

/**
 * Deletes the journal events of a {@link PartitionLog} whose records have been removed by retention
 * or compaction, in order to free disk space.
 *
 * <p>Akka's built-in retention deletes all events that a snapshot covers. That would lose data
 * here, because the records exist only in the events and not in the snapshots. This class therefore
 * computes a safe sequence number, and sends the deletion directly to the local journal.
 *
 * <p>Invariant: it never deletes an event that reads need, or that recovery from the older of the
 * two newest snapshots needs.
 */
final class JournalSpaceReclaimer {
  /**
   * A snapshot that was stored since the log's actor started.
   *
   * @param deadBytes size of the batches that no read needed when the snapshot was taken
   */
  private record Snapshot(long sequenceNr, long deadBytes) {
    private static final Snapshot NONE = new Snapshot(-1, 0);
  }

  private final ActorContext<?> context;
  private final String persistenceId;
  private final String journalPluginId;
  private Snapshot previousSnapshot = Snapshot.NONE;
  private Snapshot latestSnapshot = Snapshot.NONE;

  /** The sequence number up to which the journal was last told to delete events. */
  private long deletedToSequenceNr;

  JournalSpaceReclaimer(ActorContext<?> context, String persistenceId, String journalPluginId) {
    this.context = context;
    this.persistenceId = persistenceId;
    this.journalPluginId = journalPluginId;
  }

  /**
   * Returns whether enough records have been removed since the last snapshot to justify another.
   */
  boolean needsFirstSnapshot(LogState state) {
    return hasSpaceToFreeSince(latestSnapshot, state);
  }

  /** Returns whether one more snapshot is needed before the removed records can be deleted. */
  boolean needsSecondSnapshot(LogState state) {
    return hasSpaceToFreeSince(previousSnapshot, state);
  }

  /**
   * Returns whether enough records have been removed since the snapshot to be worth freeing. After
   * a compaction pass, even a few bytes are worth freeing, because the maximum compaction lag may
   * require a value to be erased from disk.
   */
  private static boolean hasSpaceToFreeSince(Snapshot snapshot, LogState state) {
    return state.compaction().passEndSequenceNr() > Math.max(0, snapshot.sequenceNr())
        || state.deadBytes() - snapshot.deadBytes() >= state.minBytesBetweenSnapshots();
  }

  /**
   * Notes a new snapshot, and deletes the events that are no longer needed. Snapshots from before
   * the actor's start do not count, because it is unknown which of them still exist.
   */
  void handleSnapshotSaved(long sequenceNr, LogState state) {
    previousSnapshot = latestSnapshot;
    latestSnapshot = new Snapshot(sequenceNr, state.deadBytes());
    long toSequenceNr = Math.min(state.firstLiveSequenceNr() - 1, previousSnapshot.sequenceNr());
    if (toSequenceNr > deletedToSequenceNr) {
      deletedToSequenceNr = toSequenceNr;
      deleteEvents(toSequenceNr);
    }
  }

  private void deleteEvents(long toSequenceNr) {
    Persistence persistence = Persistence.get(context.getSystem().classicSystem());
    persistence
        .journalFor(journalPluginId, ConfigFactory.empty())
        .tell(
            new DeleteMessagesTo(persistenceId, toSequenceNr, spawnResponseHandler()),
            akka.actor.ActorRef.noSender());
  }

  /**
   * Spawns an actor that reports a failed deletion. It need not retry, because the next deletion
   * covers the same events.
   */
  private akka.actor.ActorRef spawnResponseHandler() {
    return Adapter.toClassic(
        context.spawnAnonymous(
            ActorFailurePolicy.OWNER_DECIDES.supervise(
                Behaviors.receive(
                    (handlerContext, response) -> {
                      if (response instanceof DeleteMessagesFailure failure) {
                        BackgroundFailures.get(handlerContext.getSystem())
                            .reportBriefly("Freeing the space of a log", failure.cause());
                        handlerContext.setLoggerName(JournalSpaceReclaimer.class);
                        EscapingLogger.of(handlerContext.getLog())
                            .warn(
                                "Cannot delete events of [{}] up to {}, so their disk space stays in use; the next deletion tries again",
                                persistenceId,
                                failure.toSequenceNr(),
                                failure.cause());
                      }
                      return Behaviors.stopped();
                    })),
            DispatcherSelector.sameAsParent()));
  }
}
