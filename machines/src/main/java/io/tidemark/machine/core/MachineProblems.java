package io.tidemark.machine.core;

import io.tidemark.standby.StateHost;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/** The faults of machines on one replica, for its log and its status. */
final class MachineProblems {
  private static final int SHOWN = 10;
  private static final long WARN_NANOS = 1_000_000_000;

  private final StateHost host;

  /** The machines in the heap that have no state. */
  private final Map<String, String> faults = new LinkedHashMap<>();

  /** The newest problems that leave their machine available. */
  private final Map<String, String> notes = new LinkedHashMap<>();

  private Set<String> reported = Set.of();
  private long warnAt;

  MachineProblems(StateHost host) {
    this.host = host;
  }

  /**
   * @param fault null when the machine is available
   */
  void setFault(String id, String fault) {
    if (fault != null) {
      faults.put(id, fault);
    } else if (!faults.isEmpty()) {
      faults.remove(id);
    }
  }

  void note(String id, String problem) {
    notes.remove(id);
    notes.put(id, problem);
    if (notes.size() > SHOWN) {
      notes.remove(notes.keySet().iterator().next());
    }
    if (host.now() >= warnAt) {
      warnAt = host.now() + WARN_NANOS;
      host.warn("machine '%s': %s".formatted(id, problem));
    }
  }

  /** While a replica loads a cleaned log, a missing record is no fault yet. */
  void timePassed() {
    if (!host.isCaughtUp() || faults.isEmpty() && reported.isEmpty()) {
      return;
    }
    Map<String, String> first = firstFaults();
    first.forEach(
        (id, fault) -> {
          if (!reported.contains(id)) {
            host.warn(
                "machine '%s' is unavailable here until its next snapshot, or a restart with other code: %s"
                    .formatted(id, fault));
          }
        });
    reported = first.keySet();
  }

  private Map<String, String> firstFaults() {
    Map<String, String> first = new LinkedHashMap<>();
    faults.entrySet().stream().limit(SHOWN).forEach(it -> first.put(it.getKey(), it.getValue()));
    return first;
  }

  int unavailable() {
    return faults.size();
  }

  Map<String, String> shown() {
    Map<String, String> all = new TreeMap<>(notes);
    all.putAll(host.isCaughtUp() ? firstFaults() : Map.of());
    return Collections.unmodifiableMap(all);
  }
}
