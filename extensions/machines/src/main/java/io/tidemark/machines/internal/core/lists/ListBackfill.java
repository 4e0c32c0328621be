package io.tidemark.machines.internal.core.lists;

import static java.util.concurrent.TimeUnit.SECONDS;

import io.tidemark.internal.memory.MemoryAccount;
import io.tidemark.internal.protocol.replica.FetchRequest;
import io.tidemark.internal.protocol.replica.FetchResponse;
import io.tidemark.internal.record.CorruptRecordException;
import io.tidemark.internal.record.Record;
import io.tidemark.internal.record.RecordBatch;
import io.tidemark.internal.record.RecordBatches;
import io.tidemark.internal.standby.ReplicatedStateContext;
import io.tidemark.internal.standby.ReplicatedStateLog;
import io.tidemark.internal.standby.TimeSlice;
import io.tidemark.machines.internal.core.model.MachineFailure;
import io.tidemark.machines.internal.core.model.MachineLogic;
import io.tidemark.machines.internal.core.model.MachineRecords;
import io.tidemark.machines.internal.core.model.MachineState;
import io.tidemark.machines.internal.core.state.MachineProblems;
import io.tidemark.machines.internal.core.state.MachineStore;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Builds or rebuilds a list (a secondary index of the state machines whose state meets a condition)
 * after a deployment has added or changed it. It runs on the leader in short time slices, so that
 * commands keep running. Those commands update the list for the state machines that they change
 * (E13).
 *
 * <p>The backfill first removes the IDs of state machines that no longer exist. It then scans the
 * log to find all existing state machines, because memory holds only hashes of the IDs of
 * passivated ones. When the scan reaches a state machine's latest record, the backfill loads the
 * state, evaluates the condition, and adds or removes the ID.
 */
final class ListBackfill<S> {
  /** The maximum number of state machines that may be waiting for a load or a retry. */
  private static final int MAX_WAITING_MACHINES = 16;

  private static final int FETCH_BYTES = 256 << 10;

  /**
   * The backfill pauses at this many uncommitted bytes. List entries count against the memory limit
   * only once they are committed, so it could otherwise far exceed that limit.
   */
  private static final int MAX_UNCOMMITTED_BYTES = 1 << 20;

  private static final long RETRY_NANOS = SECONDS.toNanos(1);

  /**
   * The leader's components that are needed to maintain lists.
   *
   * @param findLatestState returns a state machine's state including uncommitted events, or null if
   *     the state machine must be loaded first
   */
  record Leader<S>(
      MachineLogic<S> logic,
      ReplicatedStateContext context,
      ReplicatedStateLog log,
      MachineStore<S> store,
      Function<String, @Nullable MachineState<S>> findLatestState,
      MachineProblems problems,
      MemoryAccount memory) {}

  /** The list that is being rebuilt. */
  interface Target<S> {
    /** Returns whether this release declares the list. If not, the backfill removes all entries. */
    boolean isDeclared();

    /**
     * Adds or removes the state machine's ID according to the list's condition. May throw a {@link
     * MachineFailure}.
     */
    void updateEntry(MachineState<S> machine);

    void reportProblem(String machineId, String problem);

    /**
     * Ends the backfill once all state machines have been checked, and appends the list's new
     * status.
     */
    void completeBackfill();
  }

  private final Leader<S> leader;
  private final ReplicatedStateContext context;
  private final SortedIdSet entries;
  private final Target<S> list;
  private final TimeSlice timeSlice;

  /** The log end when the backfill began. Later commands update the list themselves. */
  private final long initialLogEndOffset;

  private final Deque<String> idsToCheck = new ArrayDeque<>();
  private final List<String> idsToRetry = new ArrayList<>();
  private final Map<String, MachineFailure> failures = new LinkedHashMap<>();

  /** The last existing list entry that has been checked, or null once all have been checked. */
  private @Nullable String lastCheckedId = "";

  private long nextOffset;
  private boolean hasScannedLog;
  private boolean isFetching;
  private int loadsInFlight;
  private long retryAtNanos;
  private boolean isClosed;

  ListBackfill(Leader<S> leader, SortedIdSet entries, Target<S> list) {
    this.leader = leader;
    this.context = leader.context();
    this.entries = entries;
    this.list = list;
    this.timeSlice = leader.log().newTimeSlice(this::advance);
    this.initialLogEndOffset = leader.log().nextOffset();
    this.hasScannedLog = !list.isDeclared();
  }

  /**
   * Continues the backfill, and once a second retries the state machines that could not be checked.
   */
  void handleTimePassed() {
    if (context.nowNanos() >= retryAtNanos) {
      retryAtNanos = context.nowNanos() + RETRY_NANOS;
      idsToRetry.forEach(idsToCheck::addFirst);
      idsToRetry.clear();
    }
    advance();
  }

  /**
   * Runs the backfill until it is complete, has used up its time slice, or must wait for a read, a
   * load or a commit.
   */
  private void advance() {
    while (!isClosed
        && !isFetching
        && !timeSlice.isPaused()
        && leader.log().uncommittedBytes() < MAX_UNCOMMITTED_BYTES
        && loadsInFlight + idsToRetry.size() < (hasMoreToCheck() ? MAX_WAITING_MACHINES : 1)) {
      timeSlice.run(this::runNextStep);
    }
  }

  private boolean hasMoreToCheck() {
    return !idsToCheck.isEmpty() || lastCheckedId != null || !hasScannedLog;
  }

  /**
   * Checks the next queued state machine. If the queue is empty, refills it from the list's
   * existing entries and then from the log, or completes the backfill.
   */
  private void runNextStep() {
    if (!idsToCheck.isEmpty()) {
      checkMachine(idsToCheck.remove());
    } else if (lastCheckedId != null) {
      ListPage page = entries.page("", lastCheckedId, ListPage.MAX_IDS, FETCH_BYTES);
      lastCheckedId = page.hasMore() ? page.ids().get(page.ids().size() - 1) : null;
      page.ids().stream()
          .filter(it -> !list.isDeclared() || leader.store().lastOffset(it) < 0)
          .forEach(idsToCheck::add);
    } else if (!hasScannedLog) {
      isFetching = true;
      context.sendToLocalReplica(
          FetchRequest.forConsumer(context.partition(), -1, nextOffset, 0, FETCH_BYTES),
          this::handleFetchResponse);
    } else {
      close();
      list.completeBackfill();
    }
  }

  /**
   * Adds or removes one state machine's entry, or starts to load the state machine. A failure is
   * reported and retried later.
   */
  private void checkMachine(String machineId) {
    MachineState<S> machine;
    if (list.isDeclared()) {
      machine = leader.findLatestState().apply(machineId);
    } else {
      // No list contains an empty state, so this removes the entry without loading anything.
      machine = leader.store().empty.stateOf(machineId);
    }
    try {
      if (machine != null) {
        list.updateEntry(machine);
        failures.remove(machineId);
      } else if (leader.store().load(machineId, () -> handleLoaded(machineId))) {
        loadsInFlight++;
      } else {
        idsToRetry.add(machineId);
      }
    } catch (MachineFailure e) {
      idsToRetry.add(machineId);
      String reason =
          "its backfill fails at state machine '%s', and retries: %s"
              .formatted(machineId, e.getMessage());
      if (failures.put(machineId, new MachineFailure(e.error, reason)) == null) {
        list.reportProblem(machineId, reason);
      }
    }
  }

  /**
   * Checks a state machine as soon as it is loaded, because it could be passivated again before the
   * next time slice.
   */
  private void handleLoaded(String machineId) {
    loadsInFlight--;
    if (!isClosed) {
      checkMachine(machineId);
      advance();
    }
  }

  /**
   * Queues the state machines in the fetched batches, and continues the backfill. If nothing was
   * readable, the next tick fetches again, since the broker repairs a damaged log.
   */
  private void handleFetchResponse(FetchResponse response) {
    isFetching = false;
    long fetchOffset = nextOffset;
    try {
      for (RecordBatch batch : RecordBatches.parse(response.records().duplicate())) {
        if (batch.baseOffset() > nextOffset || !batch.checksumMatches()) {
          break;
        }
        batch.records().forEach(this::enqueueIfLatestRecord);
        nextOffset = Math.max(nextOffset, batch.nextOffset());
      }
    } catch (CorruptRecordException e) {
      return;
    }
    // Scan beyond the offset at which the backfill began, because compaction may have left only a
    // later snapshot of a state machine.
    hasScannedLog = nextOffset >= Math.max(initialLogEndOffset, context.appliedOffset());
    if (nextOffset > fetchOffset) {
      advance();
    }
  }

  /**
   * Queues a state machine for checking if this is its latest record. Events written since the
   * backfill began are skipped, because their commands have updated the list.
   */
  private void enqueueIfLatestRecord(Record record) {
    if (MachineRecords.isMachineKey(record.requireKey())
        && (record.offset() < initialLogEndOffset
            || MachineRecords.snapshotPartOf(record.headers()) != null)) {
      String machineId = MachineRecords.decodeUtf8(record.requireKey());
      if (record.offset() >= leader.store().lastOffset(machineId)) {
        idsToCheck.add(machineId);
      }
    }
  }

  /** Returns a failure that keeps the backfill from finishing, or null. */
  @Nullable MachineFailure failure() {
    return failures.values().stream().findFirst().orElse(null);
  }

  void close() {
    isClosed = true;
  }
}
