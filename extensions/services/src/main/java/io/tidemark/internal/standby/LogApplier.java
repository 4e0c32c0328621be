package io.tidemark.internal.standby;

import static io.tidemark.internal.invariant.Invariant.RECORDS_ARE_APPLIED_IN_ORDER;
import static io.tidemark.internal.invariant.Invariant.STATE_HAS_ONLY_COMMITTED_RECORDS;
import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.coordinator.CoordinatorRequestSender;
import io.tidemark.internal.memory.MemoryAccount;
import io.tidemark.internal.memory.MemoryBudget;
import io.tidemark.internal.memory.MemoryCategory;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.protocol.LengthPrefixedList;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.metadata.StateMachineHosts;
import io.tidemark.internal.protocol.replica.FetchRequest;
import io.tidemark.internal.protocol.replica.FetchResponse;
import io.tidemark.internal.protocol.replica.ReplicaRequest;
import io.tidemark.internal.protocol.replica.ReplicaResponse;
import io.tidemark.internal.protocol.replica.SessionRequest.QueryPeer;
import io.tidemark.internal.record.CorruptRecordException;
import io.tidemark.internal.record.Record;
import io.tidemark.internal.record.RecordBatch;
import io.tidemark.internal.record.RecordBatches;
import io.tidemark.internal.record.RecordReader;
import io.tidemark.internal.record.encoding.NewerFormatException;
import io.tidemark.internal.standby.checkpoint.CheckpointLoader;
import io.tidemark.internal.standby.checkpoint.CheckpointScheduler;
import io.tidemark.internal.stream.CheckpointReader;
import io.tidemark.internal.stream.CheckpointWriter;
import io.tidemark.internal.stream.StateCheckpoint;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Applies the committed records of a state machine or journal partition, in order, to the state
 * that one replica keeps in memory ({@link ReplicatedState}). On a follower, this class fetches the
 * records from the local log. On the leader, {@code StandbyLeader}, which runs the commands, passes
 * the records in as they are committed.
 *
 * <p>Compaction removes records that later ones replace, so a partly replayed log can yield a state
 * that never existed. The state therefore counts as complete only once the whole compacted part of
 * the log has been applied. It is discarded and rebuilt after an unclean election, or if compaction
 * removed tombstones that it had not applied.
 *
 * <p>Invariant: a complete state equals the result of applying the uncompacted log up to the same
 * offset (rule M11 in docs/internals/modules.md).
 */
final class LogApplier
    implements ReplicatedStateContext, CheckpointLoader.Target, CheckpointScheduler.Source {
  private static final int FETCH_BYTES = 1 << 20;
  private static final int SMALL_FETCH_BYTES = 32 << 10;
  private static final int FETCH_WAIT_MS = 2_000;

  /** The shorter wait outside the ISR, so that a replica counts as loaded soon after it joins. */
  private static final int JOINING_FETCH_WAIT_MS = 250;

  /**
   * A state that has not reached the high watermark for this long counts as loading. The time
   * includes the wait of an idle fetch.
   */
  private static final long MAX_LAG_NANOS =
      SECONDS.toNanos(1) + MILLISECONDS.toNanos(FETCH_WAIT_MS);

  private static final long UNREADABLE_RETRY_NANOS = SECONDS.toNanos(5);

  final StandbyRuntimeRecords runtimeRecords = new StandbyRuntimeRecords();
  final ApplyBatching batching = new ApplyBatching();
  final ReplicatedState state;
  final MemoryAccount sessionMemory;
  final StateExceptionGuard guardedState;
  private final PartitionId partition;
  private final CoordinatorRequestSender sender;
  private final boolean isRebuild;
  private final Supplier<@Nullable String> diskFullReason;
  private final MemoryBudget memory;
  private final List<MemoryAccount> accounts = new ArrayList<>();
  private final MemoryAccount fetchMemory;
  private final MemoryAccount checkpointMemory;
  private final CheckpointScheduler checkpoints;

  /** The leader epoch of the partition's last unclean election when this state was created. */
  private final int uncleanEpoch;

  private int maxBytes;
  private int appliedEpoch;

  /** The offset of the next record to apply. */
  private long appliedOffset;

  /**
   * The state is incomplete until this offset is applied, because compaction may have removed
   * records whose replacements come later.
   */
  private long completeAtOffset;

  /**
   * The lowest offset below which tombstones had been removed, over all applied fetch responses. If
   * a later response exceeds both this and the applied offset, the state may have missed a
   * deletion.
   */
  private long minTombstonesRemovedBelow = Long.MAX_VALUE;

  /**
   * Loads the checkpoint at startup; null once it has been loaded or rejected, or if there is none.
   */
  private @Nullable CheckpointLoader loader;

  /** The outstanding fetch from the local log; null if there is none. */
  private @Nullable FetchRequest pendingFetch;

  /** Counts the fetches, so that the response to a superseded one can be ignored. */
  private long fetchCount;

  /**
   * The earliest time of the next fetch. A delay of one nanosecond postpones a retry until a later
   * input, which avoids a busy loop.
   */
  private long nextFetchNanos;

  private boolean isLogUnreadable;
  private boolean caughtUp;
  private long lastCaughtUpNanos;
  private boolean leading;
  private boolean wakeUpPending;

  /** Whether this replica was in the ISR when the latest fetch was sent. */
  private boolean fetchedInSync;

  private boolean hasCaughtUpInSync;

  /** Why this state must be rebuilt from the log; null while it is valid. */
  private @Nullable String rebuildReason;

  LogApplier(
      PartitionId partition,
      CoordinatorRequestSender sender,
      Function<ReplicatedStateContext, ReplicatedState> stateFactory,
      Supplier<@Nullable String> diskFullReason,
      MemoryBudget memory,
      CheckpointScheduler checkpoints,
      boolean isRebuild) {
    this.checkpoints = checkpoints;
    this.partition = partition;
    this.sender = sender;
    this.isRebuild = isRebuild;
    this.diskFullReason = diskFullReason;
    this.memory = memory;
    this.sessionMemory = openMemoryAccount(MemoryCategory.SESSIONS);
    this.checkpointMemory = openMemoryAccount(MemoryCategory.COMPACTION);
    this.fetchMemory = openMemoryAccount(MemoryCategory.READS);
    this.uncleanEpoch = sender.image().requirePartition(partition).uncleanEpoch();
    handleMetadataChange();
    this.state = stateFactory.apply(this);
    this.guardedState = new StateExceptionGuard(state, this::reportFault);
    if (isRebuild) {
      checkpoints.invalidate();
    } else {
      loader = checkpoints.newLoader(partition, this);
    }
  }

  @Override
  public StateCheckpoint.Origin origin() {
    String logId =
        sender.image().clusterId()
            + "/"
            + partition.topicId()
            + "/"
            + partition.partition()
            + "/"
            + uncleanEpoch;
    return new StateCheckpoint.Origin(logId, state.checkpointSchema(), appliedOffset, appliedEpoch);
  }

  @Override
  public long checkpointBytes() {
    return state.checkpointBytes() + sessionMemory.bytes();
  }

  @Override
  public Supplier<StateCheckpoint> capture() {
    CheckpointWriter out = new CheckpointWriter();
    out.fields.writeBytes(runtimeRecords.encodeCheckpoint());
    state.writeCheckpoint(out);
    StateCheckpoint.Origin origin = origin();
    return () -> out.finish(origin);
  }

  /** Writes or deletes the state's checkpoint on disk if either is due. */
  void checkpointIfDue() {
    if (leading) {
      checkpoints.pollCompactionProgress(partition, appliedOffset);
    }
    checkpoints.advance(this, checkpointMemory);
  }

  @Override
  public void startWithoutCheckpoint(@Nullable String reason) {
    loader = null;
    checkpoints.invalidate();
    if (reason != null) {
      state.handleCheckpointDiscarded();
      logFullReplay(reason);
    }
  }

  private void logFullReplay(String reason) {
    sender.info(
        "Broker %s reads the whole log of %s instead of its checkpoint, because %s",
        sender.self, sender.image().nameOf(partition), reason);
  }

  @Override
  public void restore(StateCheckpoint checkpoint, FetchResponse.Cleaned compaction) {
    loader = null;
    if (rebuildReason != null) {
      return;
    }
    try {
      if (checkpoint.origin().schema().equals(state.checkpointSchema())) {
        restoreState(checkpoint, compaction);
      } else {
        logFullReplay("it was written by code with another version or other classes");
        checkpoints.markOutdated(checkpoint.origin().offset());
      }
      state.readStateSample(checkpoint.sample());
      checkpoints.updateCompactionProgress(compaction);
    } catch (RuntimeException e) {
      // A checkpoint is only a cache. Part of it may have been loaded, so the state is replaced.
      String reason =
          e instanceof NewerFormatException
              ? "its checkpoint is from a later release"
              : "its checkpoint is damaged";
      warn("%s, so it reads the whole log instead: %.300s".formatted(reason, e));
      markForRebuild(reason);
    }
  }

  private void restoreState(StateCheckpoint checkpoint, FetchResponse.Cleaned compaction) {
    CheckpointReader in = new CheckpointReader(checkpoint);
    runtimeRecords.restoreCheckpoint(in.fields.readBytes());
    state.readCheckpoint(in);
    in.requireEnd();
    appliedOffset = checkpoint.origin().offset();
    appliedEpoch = checkpoint.origin().leaderEpoch();
    completeAtOffset = compaction.highWatermark();
    minTombstonesRemovedBelow = 0;
    checkpoints.markRestored(appliedOffset);
  }

  /**
   * Switches the source of the records. While this replica leads, {@code StandbyLeader} passes the
   * records in, and fetched records are ignored.
   */
  void setLeading(boolean isLeading) {
    leading = isLeading;
    caughtUp |= isLeading;
    hasCaughtUpInSync |= isLeading;
    lastCaughtUpNanos = sender.nowNanos();
  }

  /**
   * Continues loading the checkpoint, or fetches the next records from the local log. It fetches
   * nothing while this replica runs commands as the leader.
   */
  void maybeFetch() {
    if (loader != null) {
      loader.advance();
      return;
    }
    // Once batching has ended, replace a fetch that waits for many bytes, or it would delay
    // queries.
    boolean awaitsBatch = pendingFetch != null && pendingFetch.minBytes() > 1;
    boolean needsFetch =
        pendingFetch == null || (awaitsBatch && !batching.isActive(sender.nowNanos()));
    if (needsFetch && !leading && sender.nowNanos() >= nextFetchNanos) {
      sendFetch();
    }
  }

  /**
   * Requests the records after the applied offset from the local replica. The request supersedes
   * any outstanding fetch.
   */
  private void sendFetch() {
    fetchedInSync = sender.image().requirePartition(partition).isr().contains(sender.self);
    // Use small fetches when memory is short, because all of the node's partitions load at once
    // after a start.
    int fetchBytes = fetchMemory.hasRoom(FETCH_BYTES) ? FETCH_BYTES : SMALL_FETCH_BYTES;
    fetchMemory.set(caughtUp ? 0 : fetchBytes);
    if (batching.isActive(sender.nowNanos())) {
      pendingFetch =
          FetchRequest.forConsumer(
                  partition,
                  /* leaderEpoch= */ -1,
                  appliedOffset,
                  ApplyBatching.MAX_WAIT_MS,
                  fetchBytes)
              .withMinBytes(ApplyBatching.MIN_BYTES);
    } else {
      int idleWaitMs = hasCaughtUpInSync ? FETCH_WAIT_MS : JOINING_FETCH_WAIT_MS;
      pendingFetch =
          FetchRequest.forConsumer(
              partition,
              /* leaderEpoch= */ -1,
              appliedOffset,
              caughtUp ? idleWaitMs : 0,
              fetchBytes);
    }
    long fetchNumber = ++fetchCount;
    sendToLocalReplica(
        pendingFetch,
        response -> {
          if (fetchNumber == fetchCount) {
            handleFetchResponse(response);
          }
        });
  }

  private boolean isFollower() {
    return sender.image().requirePartition(partition).leader() != sender.self;
  }

  /**
   * Adapts to new cluster metadata. It updates the size limit for commands, and marks the state to
   * be rebuilt after an unclean election.
   */
  void handleMetadataChange() {
    // A command may use three quarters of a batch. The rest is reserved for the records of smaller
    // commands that precede it.
    maxBytes = sender.maxBatchBytes(partition) / 4 * 3;
    if (sender.image().requirePartition(partition).uncleanEpoch() != uncleanEpoch) {
      markForRebuild("an unclean election may have removed records that it had applied");
    }
    if (!isFollower()) {
      batching.setBusy(false);
    }
    resetFetchBackoff();
  }

  /**
   * Ends the backoff after a failed fetch, because the replica's role may have changed. The backoff
   * for a damaged log remains.
   */
  void resetFetchBackoff() {
    if (!isLogUnreadable) {
      nextFetchNanos = 0;
    }
  }

  /**
   * Applies the records that the local replica has returned, or schedules a retry if the fetch
   * failed.
   */
  private void handleFetchResponse(FetchResponse response) {
    pendingFetch = null;
    batching.setBusy(false);
    fetchMemory.set(0);
    ErrorCode error = response.error();
    if (leading) {
      return;
    }
    if (error == ErrorCode.NONE) {
      long previousOffset = appliedOffset;
      applyFetchedRecords(response);
      batching.setBusy(appliedOffset > previousOffset && isLoaded() && isFollower());
    } else if (error.isRetriable() || error == ErrorCode.OFFSET_OUT_OF_RANGE) {
      // OFFSET_OUT_OF_RANGE is temporary while the replica copies its leader's log again.
      caughtUp &= error.isRetriable();
      nextFetchNanos = sender.nowNanos() + 1;
    } else {
      backOffFromUnreadableLog(error);
    }
  }

  /**
   * Applies the fetched batches below the high watermark, and notes whether the state has caught
   * up. If compaction may have removed a tombstone that the state needs, it marks the state to be
   * rebuilt instead.
   */
  private void applyFetchedRecords(FetchResponse response) {
    FetchResponse.Cleaned compaction = response.cleaned();
    if (compaction.tombstonesRemovedBelow() > Math.max(appliedOffset, minTombstonesRemovedBelow)) {
      markForRebuild("the cleaner has removed deletions that it had not applied");
      return;
    }
    checkpoints.updateCompactionProgress(compaction);
    long previousOffset = appliedOffset;
    for (RecordBatch batch : parseAndValidateBatches(response.records())) {
      if (batch.nextOffset() > response.highWatermark()) {
        break;
      }
      appliedEpoch = batch.leaderEpoch();
      state.recordLeaderEpoch(batch.leaderEpoch(), batch.baseOffset());
      for (RecordReader reader = batch.reader(); reader.next(); ) {
        if (reader.offset() >= appliedOffset) {
          apply(reader.record(), /* attachment= */ null);
        }
      }
      appliedOffset = Math.max(appliedOffset, batch.nextOffset());
    }
    if (appliedOffset > previousOffset) {
      STATE_HAS_ONLY_COMMITTED_RECORDS.check(
          appliedOffset <= response.highWatermark(),
          "applied up to offset %s, high watermark %s",
          appliedOffset,
          response.highWatermark());
      minTombstonesRemovedBelow =
          Math.min(minTombstonesRemovedBelow, compaction.tombstonesRemovedBelow());
      completeAtOffset = Math.max(completeAtOffset, compaction.highWatermark());
      state.afterApply();
    } else if (appliedOffset < response.highWatermark()) {
      nextFetchNanos = Math.max(nextFetchNanos, sender.nowNanos() + 1);
    }
    if (appliedOffset >= response.highWatermark()) {
      caughtUp = true;
      hasCaughtUpInSync = fetchedInSync;
      lastCaughtUpNanos = sender.nowNanos();
    } else if (sender.nowNanos() - lastCaughtUpNanos > MAX_LAG_NANOS) {
      caughtUp = false;
    }
  }

  /**
   * Parses fetched bytes into batches. If a checksum is wrong or offsets are missing, it schedules
   * a retry and returns no batches.
   */
  private List<RecordBatch> parseAndValidateBatches(ByteBuffer bytes) {
    try {
      List<RecordBatch> batches = RecordBatches.parse(bytes.duplicate());
      long expectedOffset = appliedOffset;
      for (RecordBatch batch : batches) {
        if (!batch.checksumMatches() || batch.baseOffset() > expectedOffset) {
          throw new CorruptRecordException(
              "offset %s is damaged or missing".formatted(expectedOffset));
        }
        expectedOffset = batch.nextOffset();
      }
      isLogUnreadable = false;
      return batches;
    } catch (CorruptRecordException e) {
      backOffFromUnreadableLog(e.getMessage());
      return List.of();
    }
  }

  /**
   * Delays the next fetch after the log could not be read, so that the broker can repair the log.
   * Skipping unreadable records would make this state differ from the other replicas'.
   */
  private void backOffFromUnreadableLog(@Nullable Object reason) {
    if (!isLogUnreadable) {
      warn(
          "cannot read its log at offset %s, and retries every 5 s: %s"
              .formatted(appliedOffset, reason));
    }
    isLogUnreadable = true;
    caughtUp = false;
    nextFetchNanos = sender.nowNanos() + UNREADABLE_RETRY_NANOS;
  }

  /**
   * Applies one committed record, either to the bookkeeping such as client sessions or to the state
   * itself.
   *
   * @param attachment the object that this leader passed when it appended the record, or null
   */
  void apply(Record record, @Nullable Object attachment) {
    // Compaction leaves gaps between fetched records, but a leader applies every record it writes.
    RECORDS_ARE_APPLIED_IN_ORDER.check(
        leading ? record.offset() == appliedOffset : record.offset() >= appliedOffset,
        "applying offset %s, but the next offset is %s",
        record.offset(),
        appliedOffset);
    appliedOffset = record.offset() + 1;
    ByteBuffer value = record.value();
    int valueBytes = value == null ? 0 : value.remaining();
    checkpoints.recordAppliedBytes(record.requireKey().remaining() + valueBytes);
    if (!runtimeRecords.tryApply(record, attachment)) {
      state.apply(record, attachment);
    }
  }

  @Override
  public boolean canBeSaved() {
    // The stored checkpoint has the previous release's states. Replacing them would let a faulty
    // release pass at its second start, and would make the rollback fail instead.
    return isComplete() && state.releaseCheckStatus() == ReleaseCheckStatus.PASSED;
  }

  /** Returns whether the state is valid and has applied the whole compacted part of the log. */
  boolean isComplete() {
    return loader == null && appliedOffset >= completeAtOffset && rebuildReason == null;
  }

  /**
   * Marks this state to be rebuilt. Results of its outstanding requests and background work are
   * dropped.
   */
  void markForRebuild(String reason) {
    rebuildReason = reason;
  }

  /** Returns why the state must be rebuilt from the log, or null while it is valid. */
  @Nullable String rebuildReason() {
    return rebuildReason;
  }

  /**
   * Returns whether a read or other background work has finished since the last call, so that
   * waiting commands should be tried again.
   */
  boolean consumeWakeUp() {
    boolean wasPending = wakeUpPending;
    wakeUpPending = false;
    return wasPending;
  }

  /** Signals that the leader should try its waiting commands again. */
  void wakeUp() {
    wakeUpPending = true;
  }

  @Override
  public PartitionId partition() {
    return partition;
  }

  @Override
  public long nowNanos() {
    return sender.nowNanos();
  }

  @Override
  public long appliedOffset() {
    return appliedOffset;
  }

  @Override
  public boolean isCaughtUp() {
    return caughtUp && isComplete();
  }

  @Override
  public boolean isLoaded() {
    return hasCaughtUpInSync && isCaughtUp();
  }

  @Override
  public int maxBytes() {
    return maxBytes;
  }

  @Override
  public <A extends ReplicaResponse> void sendToLocalReplica(
      ReplicaRequest<A> request, Consumer<A> onResponse) {
    sender.sendToLocalReplica(request, unlessDiscarded(onResponse));
  }

  @Override
  public void runQueryStep(
      Consumer<@Nullable ByteBuffer> respond, Consumer<Consumer<@Nullable ByteBuffer>> step) {
    guardedState.runQueryStep(respond, step);
  }

  /** Reports an unexpected exception from a command or query to the enclosing actor. */
  void reportFault(RuntimeException cause) {
    sender.reportFault(sender.image().nameOf(partition), cause);
  }

  @Override
  public List<Integer> peers() {
    return sender.image().requirePartition(partition).replicas().stream()
        .filter(it -> it != sender.self)
        .toList();
  }

  @Override
  public void queryPeer(int broker, ByteBuffer query, Consumer<ByteBuffer> onResponse) {
    sender.sendOnce(
        broker,
        new QueryPeer(partition, appliedOffset, query),
        unlessDiscarded(
            response -> LengthPrefixedList.split(response.replies()).forEach(onResponse)));
  }

  @Override
  public MetadataImage image() {
    return sender.image();
  }

  @Override
  public int committedVersion() {
    return runtimeRecords.committedVersion();
  }

  @Override
  public <T> void offload(Supplier<T> work, Consumer<T> onResult) {
    sender.offload(work, unlessDiscarded(onResult));
  }

  /**
   * Wraps a callback so that it does nothing once the state is marked to be rebuilt. Until then,
   * each result also makes the leader retry its waiting commands.
   */
  private <T> Consumer<T> unlessDiscarded(Consumer<T> onResult) {
    return result -> {
      if (rebuildReason == null) {
        wakeUpPending = true;
        onResult.accept(result);
      }
    };
  }

  @Override
  public boolean isRebuild() {
    return isRebuild;
  }

  @Override
  public @Nullable String diskFullReason() {
    return diskFullReason.get();
  }

  @Override
  public MemoryAccount openMemoryAccount(MemoryCategory category) {
    MemoryAccount account = memory.open(category, topicName());
    accounts.add(account);
    return account;
  }

  @Override
  public String topicName() {
    return sender.image().requireTopic(partition.topicId()).name();
  }

  /** Returns all memory that this state has reserved to the node's budget. */
  void releaseMemory() {
    accounts.forEach(MemoryAccount::close);
  }

  @Override
  public StateMachineHosts hosting() {
    return sender.image().hosting(topicName());
  }

  @Override
  public boolean pausesSideEffects() {
    return sender.image().backups().pausesSideEffects();
  }

  @Override
  public void warn(String message) {
    sender.warn(
        "State of %s-%s on broker %s: %s",
        topicName(), partition.partition(), sender.self, message);
  }
}
