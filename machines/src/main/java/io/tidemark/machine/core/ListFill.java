package io.tidemark.machine.core;

import io.tidemark.memory.MemoryAccount;
import io.tidemark.protocol.FetchRequest;
import io.tidemark.protocol.FetchResponse;
import io.tidemark.record.CorruptRecordException;
import io.tidemark.record.Record;
import io.tidemark.record.RecordBatch;
import io.tidemark.record.RecordBatches;
import io.tidemark.standby.StateHost;
import io.tidemark.standby.StateLog;
import io.tidemark.standby.Turn;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;

/**
 * Corrects all entries of a list, in turns with commands (E13). It first visits the entries without
 * a machine. Then it reads the log, because the index has no IDs, and visits each machine at its
 * last record. Commands correct the machines that they change meanwhile.
 */
final class ListFill<S> {
  /** Visits that wait for a load or a retry. */
  private static final int MAX_OPEN = 16;

  private static final int FETCH_BYTES = 256 << 10;

  /** Entries count as memory only from their commit on. */
  private static final int MAX_UNCOMMITTED_BYTES = 1 << 20;

  private static final long RETRY_NANOS = 1_000_000_000;

  /**
   * What lists need of their leader.
   *
   * @param newest a machine with its uncommitted events; null if it must be loaded
   */
  record Leader<S>(
      MachineLogic<S> logic,
      StateHost host,
      StateLog log,
      MachineStore<S> store,
      Function<String, MachineState<S>> newest,
      MachineProblems problems,
      MemoryAccount memory) {}

  /** The list. */
  interface Target<S> {
    /** If not, all of its entries are removed. */
    boolean isDeclared();

    /** May throw a {@link CallFailure}. */
    void correct(MachineState<S> tip);

    void note(String id, String problem);

    void filled();
  }

  private final Leader<S> leader;
  private final StateHost host;
  private final SortedIds entries;
  private final Target<S> list;
  private final Turn turn;

  /** From this offset on, each event comes with its entry. */
  private final long start;

  private final Deque<String> queue = new ArrayDeque<>();
  private final List<String> retries = new ArrayList<>();
  private final Map<String, CallFailure> failures = new LinkedHashMap<>();

  /** Null after the last entry. */
  private String lastEntry = "";

  private long nextOffset;
  private boolean hasReadLog;
  private boolean isFetching;
  private int loading;
  private long retryAt;
  private boolean isClosed;

  ListFill(Leader<S> leader, SortedIds entries, Target<S> list) {
    this.leader = leader;
    this.host = leader.host();
    this.entries = entries;
    this.list = list;
    this.turn = leader.log().newTurn(this::advance);
    this.start = leader.log().nextOffset();
    this.hasReadLog = !list.isDeclared();
  }

  void timePassed() {
    if (host.now() >= retryAt) {
      retryAt = host.now() + RETRY_NANOS;
      retries.forEach(queue::addFirst);
      retries.clear();
    }
    advance();
  }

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

  private void visit(String id) {
    MachineState<S> tip =
        list.isDeclared() ? leader.newest().apply(id) : leader.store().empty.of(id);
    try {
      if (tip != null) {
        list.correct(tip);
        failures.remove(id);
      } else if (leader.store().load(id, () -> loaded(id))) {
        loading++;
      } else {
        retries.add(id);
      }
    } catch (CallFailure e) {
      retries.add(id);
      String reason =
          "its fill fails at machine '%s', and retries: %s".formatted(id, e.getMessage());
      if (failures.put(id, new CallFailure(e.error, reason)) == null) {
        list.note(id, reason);
      }
    }
  }

  /** The machine may leave the heap again before the next turn. */
  private void loaded(String id) {
    loading--;
    if (!isClosed) {
      visit(id);
      advance();
    }
  }

  /** Without progress, the next tick fetches again. The broker mends a damaged log. */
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
    // Not only to the start: a later snapshot may be all that is left of a machine.
    hasReadLog = nextOffset >= Math.max(start, host.applied());
    if (nextOffset > before) {
      advance();
    }
  }

  private void found(Record record) {
    if (MachineRecords.isOfMachine(record.key())
        && (record.offset() < start || MachineRecords.partOf(record.headers()) != null)) {
      String id = MachineRecords.text(record.key());
      if (record.offset() >= leader.store().lastOffset(id)) {
        queue.add(id);
      }
    }
  }

  /** Why it cannot end now; or null. */
  CallFailure failure() {
    return failures.values().stream().findFirst().orElse(null);
  }

  void close() {
    isClosed = true;
  }
}
