package io.tidemark.machines.internal.core.state;

import static java.util.concurrent.TimeUnit.SECONDS;

import io.tidemark.internal.standby.ReplicatedStateContext;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Collects the problems of individual state machines on one replica, for the status report and for
 * rate-limited warnings. There are two kinds. A <em>fault</em>, such as an event that cannot be
 * applied, makes a state machine unavailable on this replica. A <em>note</em>, such as a failed
 * snapshot, leaves it available.
 */
public final class MachineProblems {
  private static final int MAX_SHOWN = 10;
  private static final int MAX_KEPT_FAULTS = 10_000;
  private static final long WARNING_INTERVAL_NANOS = SECONDS.toNanos(1);

  private final ReplicatedStateContext context;

  /** The fault of each state machine that is unavailable, or was when it was passivated. */
  private final NavigableMap<String, String> faults = new TreeMap<>();

  /** The newest problems that leave their state machine available. */
  private final Map<String, String> notes = new LinkedHashMap<>();

  private Set<String> loggedIds = Set.of();
  private long nextWarningNanos;
  private String lastReturnedId = "";

  public MachineProblems(ReplicatedStateContext context) {
    this.context = context;
  }

  /**
   * Records why a state machine is unavailable.
   *
   * @param fault the reason, or null if the state machine is available
   */
  void setFault(String machineId, @Nullable String fault) {
    if (fault != null) {
      faults.put(machineId, fault);
    } else if (!faults.isEmpty()) {
      faults.remove(machineId);
    }
  }

  /**
   * Forgets a passivated state machine's fault if too many faults are kept. The next load finds the
   * fault again.
   */
  void handleEvicted(String machineId) {
    if (faults.size() > MAX_KEPT_FAULTS) {
      faults.remove(machineId);
    }
  }

  /** Returns why the state machine is unavailable, or null if no fault is known. */
  @Nullable String faultOf(String machineId) {
    return faults.get(machineId);
  }

  boolean hasFault(String machineId) {
    return faults.containsKey(machineId);
  }

  /** Returns the IDs of the next few unavailable state machines, in round-robin order. */
  List<String> nextFaults(int count) {
    if (faults.isEmpty()) {
      return List.of();
    }
    List<String> ids =
        faults.tailMap(lastReturnedId, false).keySet().stream().limit(count).toList();
    lastReturnedId = ids.size() < count ? "" : ids.get(count - 1);
    return ids;
  }

  /**
   * Records a problem that leaves the state machine available, and logs at most one such warning
   * per second.
   */
  public void addNote(String machineId, String problem) {
    notes.remove(machineId);
    notes.put(machineId, problem);
    if (notes.size() > MAX_SHOWN) {
      notes.remove(notes.keySet().iterator().next());
    }
    if (context.nowNanos() >= nextWarningNanos) {
      nextWarningNanos = context.nowNanos() + WARNING_INTERVAL_NANOS;
      context.warn("state machine '%s': %s".formatted(machineId, problem));
    }
  }

  /**
   * Logs new faults once the replica has caught up. Before that, a record may be missing merely
   * because a later snapshot allowed its compaction.
   */
  public void handleTimePassed() {
    if (!context.isCaughtUp() || (faults.isEmpty() && loggedIds.isEmpty())) {
      return;
    }
    Map<String, String> shownFaults = firstFaults();
    shownFaults.forEach(
        (machineId, fault) -> {
          if (!loggedIds.contains(machineId)) {
            context.warn(
                "state machine '%s' is unavailable here until a replay succeeds, its next snapshot, or a restart with other code: %s"
                    .formatted(machineId, fault));
          }
        });
    loggedIds = shownFaults.keySet();
  }

  /** Returns the faults of the first ten unavailable state machines, in the order of their IDs. */
  private Map<String, String> firstFaults() {
    Map<String, String> shownFaults = new LinkedHashMap<>();
    faults.entrySet().stream()
        .limit(MAX_SHOWN)
        .forEach(it -> shownFaults.put(it.getKey(), it.getValue()));
    return shownFaults;
  }

  public int unavailableCount() {
    return faults.size();
  }

  /**
   * Returns the first faults and the latest notes, by state machine ID. Faults are omitted until
   * the replica has caught up.
   */
  public Map<String, String> describeForStatus() {
    Map<String, String> problems = context.isCaughtUp() ? firstFaults() : new LinkedHashMap<>();
    notes.forEach(problems::putIfAbsent);
    return Collections.unmodifiableMap(problems);
  }

  Set<String> idsWithFaults() {
    return Collections.unmodifiableSet(faults.keySet());
  }
}
