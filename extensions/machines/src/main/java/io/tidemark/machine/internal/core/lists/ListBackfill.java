package io.tidemark.machine.internal.core.lists;

import static java.util.concurrent.TimeUnit.SECONDS;
import org.jspecify.annotations.Nullable;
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
import io.tidemark.machine.internal.core.model.MachineFailure;
import io.tidemark.machine.internal.core.model.MachineLogic;
import io.tidemark.machine.internal.core.model.MachineRecords;
import io.tidemark.machine.internal.core.model.MachineState;
import io.tidemark.machine.internal.core.state.MachineProblems;
import io.tidemark.machine.internal.core.state.MachineStore;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;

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
  private static final int MAX_OPEN = 16;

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
   * @param newest returns a state machine's state including uncommitted events, or null if the
   *     state machine must be loaded first
   */
  record Leader<S>(
      MachineLogic<S> logic,
      ReplicatedStateContext host,
      ReplicatedStateLog log,
      MachineStore<S> store,
      Function<String, @Nullable MachineState<S>> newest,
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
    void correct(MachineState<S> tip);

    void note(String id, String problem);

    /** Ends the backfill once all state machines have been checked, and appends the list's new status. */
    void filled();
  }

  private final Leader<S> leader;
  private final ReplicatedStateContext host;
  private final SortedIdSet entries;
  private final Target<S> list;
  private final TimeSlice turn;

  /** The log end when the backfill began. Later commands update the list themselves. */
  private final long start;

  private final Deque<String> queue = new ArrayDeque<>();
  private final List<String> retries = new ArrayList<>();
  private final Map<String, MachineFailure> failures = new LinkedHashMap<>();

  /** The last existing list entry that has been checked, or null once all have been checked. */
  private @Nullable String lastEntry = "";

  private long nextOffset;
  private boolean hasReadLog;
  private boolean isFetching;
  private int loading;
  private long retryAt;
  private boolean isClosed;

  ListBackfill(Leader<S> leader, SortedIdSet entries, Target<S> list) {
    this.leader = leader;
    this.host = leader.host();
    this.entries = entries;
    this.list = list;
    this.turn = leader.log().newTurn(this::advance);
    this.start = leader.log().nextOffset();
    this.hasReadLog = !list.isDeclared();
  }

  /** Continues the backfill, and once a second retries the state machines that could not be checked. */
  void timePassed() {
    if (host.now() >= retryAt) {
      retryAt = host.now() + RETRY_NANOS;
      retries.forEach(queue::addFirst);
      retries.clear();
    }
    advance();
  }

  /** Runs the backfill until it is complete, has used up its time slice, or must wait for a read, a load or a commit. */
  private void advance() {
    while (!isClosed
        && !isFetching
        && !turn.isPaused()
        && leader.log().uncommittedBytes() < MAX_UNCOMMITTED_BYTES
        && loading + retries.size() < (hasMore() ? MAX_OPEN : 1)) {
      turn.run(this::step);
    }
  }

  private boolean hasMore() {
    return !queue.isEmpty() || lastEntry != null || !hasReadLog;
  }

  /** Checks the next queued state machine. If the queue is empty, refills it from the list's existing entries and then from the log, or completes the backfill. */
  private void step() {
    if (!queue.isEmpty()) {
      visit(queue.remove());
    } else if (lastEntry != null) {
      ListPage page = entries.page("", lastEntry, ListPage.MAX_IDS, FETCH_BYTES);
      lastEntry = page.hasMore() ? page.ids().get(page.ids().size() - 1) : null;
      page.ids().stream()
          .filter(it -> !list.isDeclared() || leader.store().lastOffset(it) < 0)
          .forEach(queue::add);
    } else if (!hasReadLog) {
      isFetching = true;
      host.askLog(
          FetchRequest.reader(host.partition(), -1, nextOffset, 0, FETCH_BYTES), this::fetched);
    } else {
      close();
      list.filled();
    }
  }

  /** Adds or removes one state machine's entry, or starts to load the state machine. A failure is reported and retried later. */
  private void visit(String id) {
    MachineState<S> tip;
if (list.isDeclared()) { tip = leader.newest().apply(id); } else {
// No list contains an empty state, so this removes the entry without loading anything.
tip = leader.store().empty.of(id); }
    try {
      if (tip != null) {
        list.correct(tip);
        failures.remove(id);
      } else if (leader.store().load(id, () -> loaded(id))) {
        loading++;
      } else {
        retries.add(id);
      }
    } catch (MachineFailure e) {
      retries.add(id);
      String reason =
          "its backfill fails at state machine '%s', and retries: %s".formatted(id, e.getMessage());
      if (failures.put(id, new MachineFailure(e.error, reason)) == null) {
        list.note(id, reason);
      }
    }
  }

  /** Checks a state machine as soon as it is loaded, because it could be passivated again before the next time slice. */
  private void loaded(String id) {
    loading--;
    if (!isClosed) {
      visit(id);
      advance();
    }
  }

  /** Queues the state machines in the fetched batches, and continues the backfill. If nothing was readable, the next tick fetches again, since the broker repairs a damaged log. */
  private void fetched(FetchResponse response) {
    isFetching = false;
    long before = nextOffset;
    try {
      for (RecordBatch batch : RecordBatches.list(response.records().duplicate())) {
        if (batch.baseOffset() > nextOffset || !batch.checksumMatches()) {
          break;
        }
        batch.records().forEach(this::found);
        nextOffset = Math.max(nextOffset, batch.nextOffset());
      }
    } catch (CorruptRecordException e) {
      return;
    }
    // Scan beyond the offset at which the backfill began, because compaction may have left only a
    // later snapshot of a state machine.
    hasReadLog = nextOffset >= Math.max(start, host.applied());
    if (nextOffset > before) {
      advance();
    }
  }

  /** Queues a state machine for checking if this is its latest record. Events written since the backfill began are skipped, because their commands have updated the list. */
  private void found(Record record) {
    if (MachineRecords.isOfMachine(record.requireKey())
        && (record.offset() < start || MachineRecords.partOf(record.headers()) != null)) {
      String id = MachineRecords.text(record.requireKey());
      if (record.offset() >= leader.store().lastOffset(id)) {
        queue.add(id);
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
