package io.tidemark.machine.core;

import java.nio.ByteBuffer;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.TreeSet;

/** The keys of records, each with the time at which it is due on one clock. */
final class DueQueue {
  private record Due(ByteBuffer key, long atMs, long order) {}

  private final Map<ByteBuffer, Due> byKey = new HashMap<>();
  private final NavigableSet<Due> byTime =
      new TreeSet<>(Comparator.comparingLong(Due::atMs).thenComparingLong(Due::order));
  private long order;

  void put(ByteBuffer key, long atMs) {
    remove(key);
    Due due = new Due(key, atMs, order++);
    byKey.put(key, due);
    byTime.add(due);
  }

  void remove(ByteBuffer key) {
    Due old = byKey.isEmpty() ? null : byKey.remove(key);
    if (old != null) {
      byTime.remove(old);
    }
  }

  /** The earliest first. They stay in the queue. */
  List<ByteBuffer> due(long nowMs, int limit) {
    return byTime.stream().takeWhile(it -> it.atMs() <= nowMs).limit(limit).map(Due::key).toList();
  }

  long nextMs() {
    return byTime.isEmpty() ? Stopwatch.NEVER : byTime.first().atMs();
  }
}
