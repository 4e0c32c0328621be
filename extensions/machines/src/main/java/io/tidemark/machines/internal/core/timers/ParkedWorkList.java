package io.tidemark.machines.internal.core.timers;

import static java.util.concurrent.TimeUnit.SECONDS;

import io.tidemark.internal.standby.ReplicatedStateContext;
import io.tidemark.machines.internal.core.call.StoredFailure;
import io.tidemark.machines.internal.core.model.ExternalCallRecords;
import io.tidemark.machines.internal.core.model.MachineFailure;
import io.tidemark.machines.internal.core.model.MachineView.Progress;
import io.tidemark.machines.internal.core.model.ParkedWorkEntry;
import io.tidemark.machines.internal.core.model.Payload;
import io.tidemark.machines.internal.core.model.SerializedThrowable;
import io.tidemark.machines.internal.core.model.TimerRecord;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the error messages and stack traces of a leader's parked work, that is, its failed timers,
 * messages and external calls, for operators to inspect (M19). It also logs rate-limited warnings.
 *
 * <p>To bound memory, at most 1,000 items are listed. Other items are still retried, and are listed
 * when they fail again after room has become free.
 */
public final class ParkedWorkList {

  private static final int MAX_LISTED = 1_000;
  private static final String UNKNOWN = "?";
  private static final long WARNING_INTERVAL_NANOS = SECONDS.toNanos(10);

  private record Entry(ParkedWorkEntry work, String trace) {}

  public final ParkedWorkIndex index;
  private final ReplicatedStateContext context;
  private final Map<Long, Entry> byOffset = new LinkedHashMap<>();
  private String lastReason = "";
  private String preferredMachineId = "";
  private long nextWarningNanos = Long.MIN_VALUE;

  ParkedWorkList(ReplicatedStateContext context, MachineTimers timers) {
    this.index = new ParkedWorkIndex(timers);
    this.context = context;
  }

  /**
   * Lists the failure of a timer, message or external call. It logs a rate-limited warning if this
   * was the first attempt or the last.
   *
   * @param timer the item's record, or null if the record is unreadable
   */
  void recordFailure(
      TimerIndexEntry indexEntry, @Nullable TimerRecord timer, MachineFailure failure) {
    String reason = "%.4000s".formatted(failure.getMessage());
    // Many timers usually fail for one reason, and share its text.
    if (!reason.equals(lastReason)) {
      lastReason = reason;
    }
    StoredFailure callFailure = null;
    if (timer != null && ExternalCallRecords.isCall(timer)) {
      callFailure = timer.requireProgress().lastFailure();
    }
    // After a call's last attempt, the reason has advice appended. Index the original message, or
    // the call would move to a different cause.
    String indexedReason =
        callFailure != null && indexEntry.isNeverDue() ? callFailure.message() : reason;
    index.recordFailure(indexEntry.offset(), timer, indexedReason);
    Entry previous = byOffset.get(indexEntry.offset());
    long attempts;
    if (callFailure != null) {
      attempts = callFailure.attempts();
    } else if (previous != null) {
      attempts = previous.work().attempts() + 1;
    } else {
      attempts = indexEntry.failures() + 1L;
    }
    ParkedWorkEntry work = newEntry(timer, indexEntry.offset(), attempts, lastReason);
    if (previous != null || byOffset.size() < MAX_LISTED || work.id().equals(preferredMachineId)) {
      byOffset.put(
          indexEntry.offset(),
          new Entry(work, deduplicateTrace(SerializedThrowable.traceOf(failure.thrown))));
    }
    if (byOffset.size() > MAX_LISTED) {
      byOffset.remove(byOffset.keySet().iterator().next());
    }
    if ((attempts == 1 || indexEntry.isNeverDue()) && context.nowNanos() >= nextWarningNanos) {
      nextWarningNanos = context.nowNanos() + WARNING_INTERVAL_NANOS;
      context.warn(
          "%s of state machine '%s' failed. It is parked%s; 'tidemark machine' lists all such work: %s"
              .formatted(
                  ParkedWorkEntry.describeKey(work.key()),
                  work.id(),
                  indexEntry.isNeverDue() ? "" : " and retried",
                  reason));
    }
  }

  /**
   * Returns an equal stack trace that is already listed, or else the given one, so that equal
   * traces share their memory.
   */
  private String deduplicateTrace(String trace) {
    return byOffset.values().stream()
        .map(Entry::trace)
        .filter(trace::equals)
        .findAny()
        .orElse(trace);
  }

  /**
   * Lists this state machine's next failures even if the list is full, because an operator is
   * inspecting it.
   */
  public void prefer(String machineId) {
    preferredMachineId = machineId;
  }

  /** Returns an item's due time and failed attempts, with its last error if the item is listed. */
  public Progress progressOf(TimerIndexEntry indexEntry, long dueMs) {
    Entry entry = byOffset.get(indexEntry.offset());
    if (entry != null) {
      return new Progress(-1, dueMs, entry.work().attempts(), entry.work().reason(), entry.trace());
    }
    String reason = indexEntry.failures() == 0 ? "" : "its next attempt will show the reason";
    return new Progress(-1, dueMs, indexEntry.failures(), reason, "");
  }

  /** Returns how many items have failed for each reason, with an example error message. */
  public List<ParkedWorkCause> causes() {
    if (index.lacksExample()) {
      // Otherwise the status would keep naming an order that the operator has just repaired.
      byOffset.forEach((offset, entry) -> index.offerExample(offset, entry.work().reason()));
    }
    return index.causes();
  }

  public boolean isListed(TimerIndexEntry indexEntry) {
    return byOffset.containsKey(indexEntry.offset());
  }

  void remove(TimerIndexEntry indexEntry) {
    byOffset.remove(indexEntry.offset());
    index.remove(indexEntry.offset());
  }

  /** Returns the item that has been listed longest, or null if the list is empty. */
  public @Nullable ParkedWorkEntry oldest() {
    return byOffset.isEmpty() ? null : byOffset.values().iterator().next().work();
  }

  public List<ParkedWorkEntry> entries() {
    return byOffset.values().stream().map(Entry::work).toList();
  }

  Payload encode() {
    return ParkedWorkEntry.encode(entries(), context.maxBytes());
  }

  /** Describes a failed item for operators, with placeholders if its record is unreadable. */
  private static ParkedWorkEntry newEntry(
      @Nullable TimerRecord timer, long offset, long attempts, String reason) {
    if (timer == null) {
      return new ParkedWorkEntry(UNKNOWN, UNKNOWN, UNKNOWN, attempts, reason);
    }
    return new ParkedWorkEntry(
        timer.machineId(),
        ParkedWorkEntry.displayKey(timer, offset),
        timer.requireCommand().type(),
        attempts,
        reason);
  }
}
