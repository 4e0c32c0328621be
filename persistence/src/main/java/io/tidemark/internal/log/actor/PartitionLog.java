package io.tidemark.internal.log.actor;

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
 * The log of a replica as an event-sourced actor. It writes the events that its owner, the replica,
 * sends, and reports the results. The owner makes all decisions and sends only one write at a time,
 * so this actor rarely stashes commands.
 *
 * <p>When retention or compaction has removed records, this actor deletes the events that contained
 * them, but only events that its second newest snapshot covers. Recovery therefore never needs a
 * deleted event, even if the newest snapshot is damaged.
 *
 * <p>If a write fails, its result is unknown and this actor stops. The owner watches it.
 */
public final class PartitionLog
    extends EventSourcedBehavior<PartitionLog.Command, LogEvent, LogState> {

  public sealed interface Command {}

  /** Writes one event. */
  public record Persist(LogEvent event) implements Command {}

  /**
   * Retries a snapshot that could not be stored. Without a snapshot no event can be deleted, so a
   * full disk would stay full.
   */
  private record RetrySnapshot() implements Command {}

  private record SnapshotRetried(LogState state, Throwable failure) implements Command {}

  /** Stops the actor after the write that may be in flight. */
  public record Stop() implements Command {}

  /**
   * Takes a second snapshot of a log without new writes; otherwise its deleted records would never
   * free disk space.
   */
  private record TakeSecondSnapshot() implements Command {}

  public sealed interface Notice {}

  /** Recovery is complete. Sent once, before all other notices. */
  public record Recovered(LogState state) implements Notice {}

  /** The event is as durable as the flush policy guarantees, and {@code state} includes it. */
  public record Persisted(LogState state) implements Notice {}

  /**
   * The number of appended bytes between two snapshots, which bounds what a recovery has to replay.
   * Logs above one TiB have longer intervals.
   */
  public static final long SNAPSHOT_INTERVAL_BYTES = 64L << 20;

  private static final BackoffSupervisorStrategy NOTIFY_OWNER =
      SupervisorStrategy.restartWithBackoff(Duration.ofMillis(1), Duration.ofMillis(1), 0)
          .withMaxRestarts(0)
          .withLoggingEnabled(false);

  private static final Duration SNAPSHOT_RETRY_DELAY = Duration.ofSeconds(1);

  private final ActorContext<Command> context;
  private final String journal;
  private final String snapshotStore;
  private final ActorRef<Notice> owner;
  private final JournalSpaceReclaimer spaceReclaimer;
  private final LatestLogStates latest;
  private final ShutdownSnapshot atShutdown = new ShutdownSnapshot();
  private boolean secondSnapshotDue;
  private boolean isRetryingSnapshot;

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

  /**
   * @param journal the path of the journal plugin's settings, which include the flush policy
   * @param snapshotStore the path of the snapshot store's settings; it must keep at least two
   *     snapshots
   * @param owner receives the notices
   */
  public static Behavior<Command> create(
      String persistenceId, String journal, String snapshotStore, ActorRef<Notice> owner) {
    return Behaviors.setup(
        context ->
            new PartitionLog(
                context, PersistenceId.ofUniqueId(persistenceId), journal, snapshotStore, owner));
  }

  /**
   * Changes two internal settings of Akka that its Java API does not offer. By default, Akka
   * publishes each event, with its records, in the actor system, which wakes a thread. It also logs
   * the stack trace of each failure whenever the owner retries a damaged log.
   */
  @Override
  @SuppressWarnings("unchecked")
  public Behavior<Command> apply(TypedActorContext<Command> typed) {
    return LogRecoveryPermits.request(
        context,
        (Behavior<Command>)
            createEventSourcedBehavior().withEventPublishing(false).onPersistFailure(NOTIFY_OWNER));
  }

  @Override
  public String journalPluginId() {
    return journal;
  }

  @Override
  public String snapshotPluginId() {
    return snapshotStore;
  }

  @Override
  public LogState emptyState() {
    return LogState.EMPTY;
  }

  @Override
  public CommandHandler<Command, LogEvent, LogState> commandHandler() {
    return newCommandHandlerBuilder()
        .forAnyState()
        .onCommand(
            Persist.class,
            (state, command) ->
                Effect()
                    .persist(command.event().at(System.currentTimeMillis()))
                    .thenRun((LogState written) -> publishState(written))
                    .thenRun((LogState written) -> owner.tell(new Persisted(written))))
        .onCommand(
            TakeSecondSnapshot.class,
            (state, command) -> {
              secondSnapshotDue = spaceReclaimer.awaitsSecond(state);
              return secondSnapshotDue
                  ? Effect().persist(new HighWatermarkCheckpointed(state.highWatermark()))
                  : Effect().none();
            })
        .onCommand(
            RetrySnapshot.class,
            command -> Effect().none().thenRun((LogState state) -> retrySnapshot(state)))
        .onCommand(
            SnapshotRetried.class,
            command ->
                Effect().none().thenRun(() -> snapshotRetried(command.state(), command.failure())))
        .onCommand(Stop.class, command -> Effect().stop())
        .build();
  }

  @Override
  public EventHandler<LogState, LogEvent> eventHandler() {
    return (state, event) -> {
      atShutdown.count(event);
      return state.apply(event);
    };
  }

  @Override
  public SignalHandler<LogState> signalHandler() {
    return newSignalHandlerBuilder()
        .onSignal(RecoveryCompleted.instance(), this::recovered)
        .onSignal(
            SnapshotCompleted.class,
            (state, signal) -> snapshotTaken(signal.metadata().sequenceNr(), state))
        .onSignal(SnapshotFailed.class, this::snapshotFailed)
        .onSignal(PostStop.instance(), this::stopped)
        .build();
  }

  private void recovered(LogState state) {
    LogRecoveryPermits.release(context);
    long last = lastSequenceNumber(context);
    if (state.sequenceNr() != last) {
      throw new MissingEvents(
          "log of [%s] has only %s of %s events, because deleted events were needed to recover; the broker repairs it from the other replicas"
              .formatted(persistenceId().id(), state.sequenceNr(), last));
    }
    publishState(state);
    atShutdown.register(context.getSystem(), persistenceId().id(), snapshotStore);
    owner.tell(new Recovered(state));
    if (state.cleaning().pass() > 0) {
      // The process may have ended before it deleted the events that the last pass replaced.
      context.getSelf().tell(new TakeSecondSnapshot());
    }
  }

  private void stopped(LogState state) {
    atShutdown.cancel();
    latest.reached(persistenceId().id(), state);
  }

  private void publishState(LogState state) {
    atShutdown.persisted(state);
    latest.reached(persistenceId().id(), state);
  }

  private static final class MissingEvents extends IllegalStateException implements LogDamage {
    private static final long serialVersionUID = 1L;

    MissingEvents(String message) {
      super(message);
    }
  }

  private void snapshotFailed(LogState state, SnapshotFailed signal) {
    if (!isRetryingSnapshot) {
      isRetryingSnapshot = true;
      EscapingLogger.of(context.getLog())
          .warn(
              "cannot store a snapshot of [{}], so its deleted records still use disk space; retrying every second: {}",
              persistenceId().id(),
              signal.failure().toString());
      context.scheduleOnce(SNAPSHOT_RETRY_DELAY, context.getSelf(), new RetrySnapshot());
    }
  }

  private void retrySnapshot(LogState state) {
    SnapshotRetry.save(state, persistenceId().id(), snapshotStore, context.getSystem())
        .whenComplete(
            (saved, failure) -> context.getSelf().tell(new SnapshotRetried(state, failure)));
  }

  private void snapshotRetried(LogState state, Throwable failure) {
    if (failure != null) {
      BackgroundFailures.get(context.getSystem()).reportBriefly("Storing snapshots", failure);
      context.scheduleOnce(SNAPSHOT_RETRY_DELAY, context.getSelf(), new RetrySnapshot());
    } else {
      isRetryingSnapshot = false;
      snapshotTaken(state.sequenceNr(), state);
    }
  }

  private void snapshotTaken(long sequenceNr, LogState state) {
    atShutdown.snapshotTaken();
    spaceReclaimer.snapshotTaken(sequenceNr, state);
    if (spaceReclaimer.awaitsSecond(state)) {
      context.getSelf().tell(new TakeSecondSnapshot());
    }
  }

  /**
   * Decides by the number of bytes, not of events, because an event can have a few bytes or a
   * megabyte.
   */
  @Override
  public boolean shouldSnapshot(LogState state, LogEvent event, long sequenceNr) {
    if (event instanceof BatchesAppended appended) {
      return endsInterval(state, state.bytes(), appended.batches().remaining());
    }
    CompactionState.Running pass = state.cleaning().running();
    if (event instanceof LogEvent.BatchesCleaned cleaned && pass != null) {
      return endsInterval(state, pass.written().bytes(), cleaned.content().buffer().remaining());
    }

    if (event instanceof LogStartAdvanced
        || event instanceof LogEvent.BatchesCleaned
        || event instanceof LogEvent.CleaningStopped
        || event instanceof LogRestarted
        || event instanceof LogEvent.LocalStartAdvanced
        || event instanceof LogEvent.RemotePartInstalled
        || event instanceof SnapshotTaken
        || event instanceof SnapshotInstalled) {
      return spaceReclaimer.isWorthFreeing(state);
    }
    boolean second = secondSnapshotDue && event instanceof HighWatermarkCheckpointed;
    secondSnapshotDue &= !second;
    return second;
  }

  private static boolean endsInterval(LogState state, long total, int added) {
    long interval = SNAPSHOT_INTERVAL_BYTES;
    while (interval < state.bytesWorthASnapshot()) {
      interval *= 2;
    }
    return (total - added) / interval < total / interval;
  }
}
