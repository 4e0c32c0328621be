package io.tidemark.machine.internal.core.state;

import static java.util.concurrent.TimeUnit.SECONDS;
import org.jspecify.annotations.Nullable;
import io.tidemark.internal.standby.ReplicatedStateContext;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;

/**
 * Collects the problems of individual state machines on one replica, for the status report and for
 * rate-limited warnings. There are two kinds. A <em>fault</em>, such as an event that cannot be
 * applied, makes a state machine unavailable on this replica. A <em>note</em>, such as a failed
 * snapshot, leaves it available.
 */
public final class MachineProblems {
  private static final int SHOWN = 10;
  private static final int MAX_KEPT = 10_000;
  private static final long WARN_NANOS = SECONDS.toNanos(1);

  private final ReplicatedStateContext host;

  /** The fault of each state machine that is unavailable, or was when it was passivated. */
  private final NavigableMap<String, String> faults = new TreeMap<>();

  /** The newest problems that leave their state machine available. */
  private final Map<String, String> notes = new LinkedHashMap<>();

  private Set<String> reported = Set.of();
  private long warnAt;
  private String lastTaken = "";

  public MachineProblems(ReplicatedStateContext host) {
    this.host = host;
  }

  /**
   * Records why a state machine is unavailable.
   *
   * @param fault the reason, or null if the state machine is available
   */
  void setFault(String id, @Nullable String fault) {
    if (fault != null) {
      faults.put(id, fault);
    } else if (!faults.isEmpty()) {
      faults.remove(id);
    }
  }

  /**
   * Forgets a passivated state machine's fault if too many faults are kept. The next load finds the
   * fault again.
   */
  void evicted(String id) {
    if (faults.size() > MAX_KEPT) {
      faults.remove(id);
    }
  }

  boolean hasFault(String id) {
    return faults.containsKey(id);
  }

  /** Returns the IDs of the next few unavailable state machines, in round-robin order. */
  List<String> nextFaults(int count) {
    if (faults.isEmpty()) {
      return List.of();
    }
    List<String> ids = faults.tailMap(lastTaken, false).keySet().stream().limit(count).toList();
    lastTaken = ids.size() < count ? "" : ids.get(count - 1);
    return ids;
  }

  /** Records a problem that leaves the state machine available, and logs at most one such warning per second. */
  public void note(String id, String problem) {
    notes.remove(id);
    notes.put(id, problem);
    if (notes.size() > SHOWN) {
      notes.remove(notes.keySet().iterator().next());
    }
    if (host.now() >= warnAt) {
      warnAt = host.now() + WARN_NANOS;
      host.warn("state machine '%s': %s".formatted(id, problem));
    }
  }

  /**
   * Logs new faults once the replica has caught up. Before that, a record may be missing merely
   * because a later snapshot allowed its compaction.
   */
  public void timePassed() {
    if (!host.isCaughtUp() || (faults.isEmpty() && reported.isEmpty())) {
      return;
    }
    Map<String, String> first = firstFaults();
    first.forEach(
        (id, fault) -> {
          if (!reported.contains(id)) {
            host.warn(
                "state machine '%s' is unavailable here until a replay succeeds, its next snapshot, or a restart with other code: %s"
                    .formatted(id, fault));
          }
        });
    reported = first.keySet();
  }

  /** Returns the faults of the first ten unavailable state machines, in the order of their IDs. */
  private Map<String, String> firstFaults() {
    Map<String, String> first = new LinkedHashMap<>();
    faults.entrySet().stream().limit(SHOWN).forEach(it -> first.put(it.getKey(), it.getValue()));
    return first;
  }

  public int unavailable() {
    return faults.size();
  }

  /** Returns the first faults and the latest notes, by state machine ID. Faults are omitted until the replica has caught up. */
  public Map<String, String> shown() {
    Map<String, String> all = host.isCaughtUp() ? firstFaults() : new LinkedHashMap<>();
    notes.forEach(all::putIfAbsent);
    return Collections.unmodifiableMap(all);
  }

  Set<String> idsWithFaults() {
    return Collections.unmodifiableSet(faults.keySet());
  }
}
