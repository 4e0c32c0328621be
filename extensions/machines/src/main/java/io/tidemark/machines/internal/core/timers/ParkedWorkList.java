package io.tidemark.machines.internal.core.timers;

import static java.util.concurrent.TimeUnit.SECONDS;

import io.tidemark.internal.standby.ReplicatedStateContext;
import io.tidemark.machines.internal.core.model.MachineFailure;
import io.tidemark.machines.internal.core.model.ParkedWorkEntry;
import io.tidemark.machines.internal.core.model.Payload;
import io.tidemark.machines.internal.core.model.TimerRecord;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the error messages of a leader's parked timers, whose commands have failed, for operators
 * to inspect (M19). It also logs rate-limited warnings.
 *
 * <p>To bound memory, at most 1,000 timers are listed. Other timers are still retried, and are
 * listed when they fail again after room has become free, or after an operator has inspected their
 * state machine.
 */
public final class ParkedWorkList {

  private static final int MAX_LISTED = 1_000;
  private static final int MAX_EXAMPLES = 10;
  private static final String UNKNOWN = "?";
  private static final long WARNING_INTERVAL_NANOS = SECONDS.toNanos(10);

  private final ReplicatedStateContext context;
  private final Map<Long, ParkedWorkEntry> byOffset = new LinkedHashMap<>();
  private String lastReason = "";
  private String inspectedMachineId = "";
  private long nextWarningNanos = Long.MIN_VALUE;

  ParkedWorkList(ReplicatedStateContext context) {
    this.context = context;
  }

  /**
   * Lists a timer's failure, and logs a rate-limited warning if this was the first attempt.
   *
   * @param timer the timer's record, or null if the record is unreadable
   */
  void recordFailure(
      TimerIndexEntry indexEntry, @Nullable TimerRecord timer, MachineFailure failure) {
    String reason = "%.4000s".formatted(failure.getMessage());
    // Many timers usually fail for one reason, and share its text.
    if (!reason.equals(lastReason)) {
      lastReason = reason;
    }
    ParkedWorkEntry previous = byOffset.get(indexEntry.offset());
    long attempts = 1 + (previous == null ? indexEntry.failures() : previous.attempts());
    ParkedWorkEntry entry = newEntry(timer, attempts, lastReason);
    if (previous != null || byOffset.size() < MAX_LISTED || entry.id().equals(inspectedMachineId)) {
      byOffset.put(indexEntry.offset(), entry);
    }
    if (byOffset.size() > MAX_LISTED) {
      byOffset.remove(byOffset.keySet().iterator().next());
    }
    if (attempts == 1 && context.nowNanos() >= nextWarningNanos) {
      nextWarningNanos = context.nowNanos() + WARNING_INTERVAL_NANOS;
      context.warn(
          "timer '%s' of state machine '%s' failed. It is parked and retried; 'tidemark machine' lists all such timers: %s"
              .formatted(entry.key(), entry.id(), reason));
    }
  }

  void remove(TimerIndexEntry indexEntry) {
    byOffset.remove(indexEntry.offset());
  }

  /**
   * Returns an example for each class of failing command, so that the status can tell, for example,
   * an overdue scheduled job from a failing one.
   */
  public List<ParkedWorkEntry> oldestOfEachCommand() {
    Map<String, ParkedWorkEntry> byCommand = new LinkedHashMap<>();
    byOffset.values().forEach(entry -> byCommand.putIfAbsent(entry.command(), entry));
    return byCommand.values().stream().limit(MAX_EXAMPLES).toList();
  }

  /**
   * Returns a state machine's listed timers for an operator. From now on, that state machine's
   * failures are listed even if the list is full, so that the operator can learn their keys.
   */
  public List<ParkedWorkEntry> inspect(String machineId) {
    inspectedMachineId = machineId;
    return byOffset.values().stream().filter(entry -> entry.id().equals(machineId)).toList();
  }

  public int size() {
    return byOffset.size();
  }

  public List<ParkedWorkEntry> entries() {
    return List.copyOf(byOffset.values());
  }

  Payload encode() {
    return ParkedWorkEntry.encode(entries(), context.maxBytes());
  }

  /** Describes a failed timer for operators, with placeholders if its record is unreadable. */
  private static ParkedWorkEntry newEntry(
      @Nullable TimerRecord timer, long attempts, String reason) {
    if (timer == null) {
      return new ParkedWorkEntry(UNKNOWN, UNKNOWN, UNKNOWN, attempts, reason);
    }
    return new ParkedWorkEntry(
        timer.machineId(), timer.timer().key(), timer.requireCommand().type(), attempts, reason);
  }
}
