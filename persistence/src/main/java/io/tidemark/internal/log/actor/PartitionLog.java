package io.tidemark.internal.log.actor;

import org.jspecify.annotations.Nullable;
import akka.persistence.typed.javadsl.Effect;
import akka.actor.typed.ActorRef;
import akka.actor.typed.BackoffSupervisorStrategy;
import akka.actor.typed.Behavior;
import akka.actor.typed.PostStop;
import akka.actor.typed.SupervisorStrategy;
import akka.actor.typed.TypedActorContext;
import akka.actor.typed.javadsl.ActorContext;
import akka.actor.typed.javadsl.Behaviors;
import akka.persistence.typed.PersistenceId;
import akka.persistence.typed.RecoveryCompleted;
import akka.persistence.typed.SnapshotCompleted;
import akka.persistence.typed.SnapshotFailed;
import akka.persistence.typed.javadsl.CommandHandler;
import akka.persistence.typed.javadsl.EventHandler;
import akka.persistence.typed.javadsl.EventSourcedBehavior;
import akka.persistence.typed.javadsl.SignalHandler;
import io.tidemark.internal.log.CompactionState;
import io.tidemark.internal.log.LogDamage;
import io.tidemark.internal.log.LogEvent;
import io.tidemark.internal.log.LogEvent.BatchesAppended;
import io.tidemark.internal.log.LogEvent.HighWatermarkCheckpointed;
import io.tidemark.internal.log.LogEvent.LogRestarted;
import io.tidemark.internal.log.LogEvent.LogStartAdvanced;
import io.tidemark.internal.log.LogEvent.SnapshotInstalled;
import io.tidemark.internal.log.LogEvent.SnapshotTaken;
import io.tidemark.internal.log.LogState;
import io.tidemark.internal.supervision.BackgroundFailures;
import io.tidemark.internal.text.EscapingLogger;
import java.time.Duration;

/**
 * The event-sourced actor that stores one replica's log on the node's disk. Leaders and followers
 * use it in the same way.
 *
 * <p>Where Kafka has segment files and separate checkpoint files, this log has one sequence of
 * {@link LogEvent}s in the local journal: appends, which contain the records, truncations, the
 * starts of leader epochs, and so on. Applying them yields the {@link LogState}, which has the log
 * end offset, the checkpointed high watermark and the leader epochs, but not the records
 * themselves. Reads fetch the records directly from the journal's files, and bypass this actor.
 *
 * <p>The replica that owns this actor makes all decisions. It waits for {@link Recovered}, and then
 * sends one {@link Persist} at a time, each of which is confirmed with {@link Persisted}. If a write
 * fails, it is unknown whether the event is on disk, so this actor stops. The owner watches it.
 *
 * <p>Snapshots of the state keep recovery short. They also allow events to be deleted once
 * retention or compaction has removed their records.
 *
 * <p>Invariant: an event is deleted only when two snapshots cover it. Recovery therefore never needs
 * a deleted event, even if the newest snapshot is damaged.
 */
public final class PartitionLog
    extends EventSourcedBehavior<PartitionLog.Command, LogEvent, LogState> {

  /** A message to the log. The owner sends the public ones, and the log sends itself the others. */
  public sealed interface Command {}

  /** Writes one event, such as an append or a truncation. The log responds with {@link Persisted}. */
  public record Persist(LogEvent event) implements Command {}

  /** Stops the actor once the write in progress, if there is one, has completed. */
  public record Stop() implements Command {}

  /**
   * Takes the second snapshot that is needed before obsolete events can be deleted. A log without
   * new writes would otherwise never free their disk space.
   */
  private record TakeSecondSnapshot() implements Command {}

  /**
   * Retries a snapshot that could not be stored. Without a snapshot no event can be deleted, so a
   * full disk would stay full.
   */
  private record RetrySnapshot() implements Command {}

  /**
   * Reports the outcome of {@link RetrySnapshot}.
   *
   * @param state the state in the snapshot, which may be older than the log's current state
   * @param failure why the snapshot could not be stored, or null if it was stored
   */
  private record SnapshotRetried(LogState state, @Nullable Throwable failure) implements Command {}

  /** A message from the log to its owner. */
  public sealed interface Notice {}

  /** Reports the state that was recovered from disk. It is sent once, before all other notices. */
  public record Recovered(LogState state) implements Notice {}

  /**
   * Confirms a {@link Persist}. The event is as durable as the flush policy guarantees, and {@code
   * state} includes it.
   */
  public record Persisted(LogState state) implements Notice {}

  /**
   * The number of appended bytes between two snapshots, which bounds what a recovery has to replay.
   * Logs above one TiB have longer intervals.
   */
  public static final long SNAPSHOT_INTERVAL_BYTES = 64L << 20;

  private static final Duration SNAPSHOT_RETRY_DELAY = Duration.ofSeconds(1);

  /**
   * Stops the actor when the journal fails, and leaves reporting the failure to the owner. Akka
   * accepts only a backoff strategy for such failures, so this is one that allows no restarts.
   */
  private static final BackoffSupervisorStrategy NOTIFY_OWNER =
      SupervisorStrategy.restartWithBackoff(Duration.ofMillis(1), Duration.ofMillis(1), 0)
          .withMaxRestarts(0)
          .withLoggingEnabled(false);

  private final ActorContext<Command> context;
  private final String journal;
  private final String snapshotStore;
  private final ActorRef<Notice> owner;
  private final JournalSpaceReclaimer spaceReclaimer;
  private final LatestLogStates latest;
  private final ShutdownSnapshot atShutdown = new ShutdownSnapshot();

  /** Whether the high watermark checkpoint that is being written must trigger a snapshot. */
  private boolean secondSnapshotDue;

  /** Whether a snapshot has failed, and its retry is scheduled or in progress. */
  private boolean isRetryingSnapshot;

  /**
   * Creates the actor for a replica's log. It recovers the log with this persistence ID, or starts
   * an empty log if there is none.
   *
   * @param journal the path of the journal plugin's settings, which include the flush policy
   * @param snapshotStore the path of the snapshot store's settings; it must keep at least two
   *     snapshots
   * @param owner the replica, which receives the notices
   */
  public static Behavior<Command> create(
      String persistenceId, String journal, String snapshotStore, ActorRef<Notice> owner) {
    return Behaviors.setup(
        context ->
            new PartitionLog(
                context, PersistenceId.ofUniqueId(persistenceId), journal, snapshotStore, owner));
  }

  private PartitionLog(
      ActorContext<Command> context,
      PersistenceId id,
      String journal,
      String snapshotStore,
      ActorRef<Notice> owner) {
    super(id);
    this.context = context;
    this.journal = journal;
    this.snapshotStore = snapshotStore;
    this.owner = owner;
    this.latest = LatestLogStates.get(context.getSystem());
    this.spaceReclaimer = new JournalSpaceReclaimer(context, id.id(), journal);
  }

  // Writing events

  @Override
  public LogState emptyState() {
    return LogState.EMPTY;
  }

  @Override
  public CommandHandler<Command, LogEvent, LogState> commandHandler() {
    return newCommandHandlerBuilder()
        .forAnyState()
        .onCommand(Persist.class, this::onPersist)
        .onCommand(Stop.class, command -> Effect().stop())
        .onCommand(TakeSecondSnapshot.class, (state, command) -> onTakeSecondSnapshot(state))
        .onCommand(RetrySnapshot.class, (state, command) -> onRetrySnapshot(state))
        .onCommand(SnapshotRetried.class, this::onSnapshotRetried)
        .build();
  }

  /** Writes the owner's event to the journal, and sends the owner the new state afterwards. */
  private Effect<LogEvent, LogState> onPersist(Persist command) {
    // An append stores its time, so that retention does not depend on producers' clocks alone.
    LogEvent event = command.event().at(System.currentTimeMillis());
    return Effect()
        .persist(event)
        .thenRun((LogState newState) -> publishState(newState))
        .thenRun((LogState newState) -> owner.tell(new Persisted(newState)));
  }

  /**
   * Returns the handler that applies each event, both when it is written and when it is replayed
   * after a restart. {@link LogState#apply} has the rules for appends, truncations and epochs.
   */
  @Override
  public EventHandler<LogState, LogEvent> eventHandler() {
    return (state, event) -> {
      atShutdown.count(event);
      return state.apply(event);
    };
  }

  /**
   * Hands the persisted state to the code that runs outside of this actor: the snapshot at the
   * node's shutdown, and the repair of damaged files.
   */
  private void publishState(LogState state) {
    atShutdown.persisted(state);
    latest.reached(persistenceId().id(), state);
  }

  // Recovering and stopping

  @Override
  public SignalHandler<LogState> signalHandler() {
    return newSignalHandlerBuilder()
        .onSignal(RecoveryCompleted.instance(), this::recovered)
        .onSignal(PostStop.instance(), this::stopped)
        .onSignal(
            SnapshotCompleted.class,
            (state, signal) -> snapshotTaken(signal.metadata().sequenceNr(), state))
        .onSignal(SnapshotFailed.class, (state, signal) -> snapshotFailed(signal))
        .build();
  }

  /**
   * Checks that the recovered state is complete, and sends it to the owner. This is how a restarted
   * replica learns its log end offset and its leader epochs.
   */
  private void recovered(LogState state) {
    LogRecoveryPermits.release(context);

    // The state counts the events that it has applied. If the snapshots are lost, Akka silently
    // replays only the events that have not been deleted, and the state would be wrong.
    long last = lastSequenceNumber(context);
    if (state.sequenceNr() != last) {
      throw new MissingEvents(
          "log of [%s] has only %s of %s events, because deleted events were needed to recover; the broker repairs it from the other replicas"
              .formatted(persistenceId().id(), state.sequenceNr(), last));
    }

    publishState(state);
    atShutdown.register(context.getSystem(), persistenceId().id(), snapshotStore);
    owner.tell(new Recovered(state));

    boolean wasCompacted = state.cleaning().pass() > 0;
    if (wasCompacted) {
      // The node may have crashed before it deleted the events that the last compaction replaced.
      context.getSelf().tell(new TakeSecondSnapshot());
    }
  }

  /**
   * Cancels the snapshot at the node's shutdown, and leaves the last state behind. If the log has
   * stopped because its files are damaged, the repair needs that state.
   */
  private void stopped(LogState state) {
    atShutdown.cancel();
    latest.reached(persistenceId().id(), state);
  }

  // Taking snapshots, and deleting the events that they cover

  /**
   * Returns whether Akka should take a snapshot after this event, either to keep recovery short or
   * to free disk space.
   */
  @Override
  public boolean shouldSnapshot(LogState state, LogEvent event, long sequenceNr) {
    // Keep recovery short. Both appends and a running compaction write records to the journal.
    if (event instanceof BatchesAppended appended) {
      return endsInterval(state, state.bytes(), appended.batches().remaining());
    }
    CompactionState.Running pass = state.cleaning().running();
    if (event instanceof LogEvent.BatchesCleaned cleaned && pass != null) {
      return endsInterval(state, pass.written().bytes(), cleaned.content().buffer().remaining());
    }

    // Free disk space. That takes two snapshots, and the first one leads to the second.
    if (mayMakeEventsObsolete(event)) {
      return spaceReclaimer.isWorthFreeing(state);
    }
    if (secondSnapshotDue && event instanceof HighWatermarkCheckpointed) {
      secondSnapshotDue = false;
      return true;
    }
    return false;
  }

  /**
   * Returns whether a write has taken the total size past a multiple of the snapshot interval. The
   * interval counts bytes instead of events, because an event can have a few bytes or a megabyte.
   *
   * @param total the number of bytes written so far, including this write
   * @param added the size of this write
   */
  private static boolean endsInterval(LogState state, long total, int added) {
    long interval = SNAPSHOT_INTERVAL_BYTES;
    // A snapshot contains the log's index, so a very large log takes its large snapshots less often.
    while (interval < state.bytesWorthASnapshot()) {
      interval *= 2;
    }
    return (total - added) / interval < total / interval;
  }

  /** Returns whether, after this event, reads may no longer need the journal's oldest events. */
  private static boolean mayMakeEventsObsolete(LogEvent event) {
    boolean deletesRecords = event instanceof LogStartAdvanced || event instanceof LogRestarted;
    boolean endsCompaction =
        event instanceof LogEvent.BatchesCleaned || event instanceof LogEvent.CleaningStopped;
    boolean leavesRecordsToObjectStore =
        event instanceof LogEvent.LocalStartAdvanced
            || event instanceof LogEvent.RemotePartInstalled;
    // These are the controller quorum's snapshots of the metadata, not Akka's snapshots.
    boolean replacesMetadataRecords =
        event instanceof SnapshotTaken || event instanceof SnapshotInstalled;
    return deletesRecords || endsCompaction || leavesRecordsToObjectStore || replacesMetadataRecords;
  }

  /**
   * Deletes the obsolete events that two snapshots now cover, and requests another snapshot if that
   * would free more space.
   *
   * @param sequenceNr the sequence number of the last event that the new snapshot covers
   */
  private void snapshotTaken(long sequenceNr, LogState state) {
    atShutdown.snapshotTaken();
    spaceReclaimer.snapshotTaken(sequenceNr, state);
    if (spaceReclaimer.awaitsSecond(state)) {
      context.getSelf().tell(new TakeSecondSnapshot());
    }
  }

  /** Triggers another snapshot, if obsolete events still cannot be deleted without one. */
  private Effect<LogEvent, LogState> onTakeSecondSnapshot(LogState state) {
    secondSnapshotDue = spaceReclaimer.awaitsSecond(state);
    if (!secondSnapshotDue) {
      return Effect().none();
    }
    // Akka takes a snapshot only after an event, so write one that repeats the high watermark.
    return Effect().persist(new HighWatermarkCheckpointed(state.highWatermark()));
  }

  // Retrying a failed snapshot

  /** Logs that a snapshot has failed and schedules a retry, unless retries are already running. */
  private void snapshotFailed(SnapshotFailed signal) {
    if (isRetryingSnapshot) {
      return;
    }
    isRetryingSnapshot = true;
    EscapingLogger.of(context.getLog())
        .warn(
            "cannot store a snapshot of [{}], so its deleted records still use disk space; retrying every second: {}",
            persistenceId().id(),
            signal.failure().toString());
    scheduleSnapshotRetry();
  }

  private void scheduleSnapshotRetry() {
    context.scheduleOnce(SNAPSHOT_RETRY_DELAY, context.getSelf(), new RetrySnapshot());
  }

  /**
   * Sends the current state directly to the snapshot store. Triggering the snapshot with an event
   * would not work on a full disk, which has no room for the event.
   */
  private Effect<LogEvent, LogState> onRetrySnapshot(LogState state) {
    SnapshotRetry.save(state, persistenceId().id(), snapshotStore, context.getSystem())
        .whenComplete(
            (saved, failure) -> context.getSelf().tell(new SnapshotRetried(state, failure)));
    return Effect().none();
  }

  /** Frees disk space if the retried snapshot was stored, and otherwise schedules the next retry. */
  private Effect<LogEvent, LogState> onSnapshotRetried(SnapshotRetried result) {
    Throwable failure = result.failure();
    if (failure == null) {
      isRetryingSnapshot = false;
      snapshotTaken(result.state().sequenceNr(), result.state());
    } else {
      BackgroundFailures.get(context.getSystem()).reportBriefly("Storing snapshots", failure);
      scheduleSnapshotRetry();
    }
    return Effect().none();
  }

  // Configuring Akka Persistence

  @Override
  public String journalPluginId() {
    return journal;
  }

  @Override
  public String snapshotPluginId() {
    return snapshotStore;
  }

  /**
   * Builds the behavior that Akka runs, with adjustments that Akka's Java API does not offer. By
   * default, Akka would publish each event, with its records, on the event stream, which wakes a
   * thread. It would also log a stack trace whenever the owner retries a damaged log, and make the
   * recovery wait for those of the application's entities (see {@link LogRecoveryPermits}).
   */
  @Override
  @SuppressWarnings("unchecked")
  public Behavior<Command> apply(TypedActorContext<Command> typed) {
    return LogRecoveryPermits.request(
        context,
        (Behavior<Command>)
            createEventSourcedBehavior().withEventPublishing(false).onPersistFailure(NOTIFY_OWNER));
  }

  /** Signals that recovery needed deleted events, so that the broker must repair the log. */
  private static final class MissingEvents extends IllegalStateException implements LogDamage {
    private static final long serialVersionUID = 1L;

    MissingEvents(String message) {
      super(message);
    }
  }
}
