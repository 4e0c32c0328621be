package io.tidemark.chaos.workload;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Tracks the chaos test's writes to a compacted topic, in order to detect lost or stale values at
 * the end. Each key must then have its last acknowledged value, or the value of a later write whose
 * outcome is unknown. Null stands for a deleted key. This class is thread-safe.
 */
final class KeyHistory {
  /**
   * One write to a key. Writes are compared by identity, because two deletions have the same value.
   */
  private static final class Write {
    private final String value;

    Write(String value) {
      this.value = value;
    }
  }

  /**
   * For each key, the last acknowledged write and all later writes, any of which may determine its
   * value.
   */
  private final Map<String, List<Write>> possibleWrites = new HashMap<>();

  /** Records that a write was sent, and returns the action to run when it is acknowledged. */
  synchronized Runnable recordWrite(String key, String value) {
    Write write = new Write(value);
    possibleWrites.computeIfAbsent(key, it -> new ArrayList<>(List.of(new Write(null)))).add(write);
    return () -> recordAcknowledgement(key, write);
  }

  private synchronized void recordAcknowledgement(String key, Write write) {
    List<Write> writes = possibleWrites.get(key);
    writes.subList(0, Math.max(0, writes.indexOf(write))).clear();
  }

  /**
   * Reports each key whose value in the table comes neither from its last acknowledged write nor
   * from a later write.
   */
  synchronized void check(Map<String, String> table, String tableName, ViolationLog violations) {
    Set<String> keys = new HashSet<>(possibleWrites.keySet());
    keys.addAll(table.keySet());
    for (String key : keys) {
      List<String> allowed =
          possibleWrites.getOrDefault(key, List.of()).stream().map(it -> it.value).toList();
      if (!allowed.contains(table.get(key))) {
        violations.add(
            table.containsKey(key) ? ViolationKind.STALE : ViolationKind.LOST,
            1,
            "%s has %s for key %s, instead of %s"
                .formatted(tableName, table.get(key), key, allowed));
      }
    }
  }
}
