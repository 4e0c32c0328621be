package io.tidemark.bench.budget;

import java.util.EnumSet;
import java.util.List;

/**
 * The kinds of cost that the performance regression check {@code bench budget} counts and limits.
 * Each is a sum over the three nodes, unless its name or comment says otherwise.
 */
public enum CostMetric {
  /** Handled by actors, without those of Akka's transport and membership. */
  MESSAGES("messages"),
  /** System calls that read or write. Calls that only wait are counted as wake-ups. */
  SYSTEM_CALLS("systemCalls"),
  FLUSHES("flushes"),
  WAKE_UPS("wakeUps"),
  /** On the heap. */
  ALLOCATED_BYTES("allocatedBytes"),
  /** To files and sockets. */
  WRITTEN_BYTES("writtenBytes"),
  CLIENT_ALLOCATED_BYTES("clientAllocatedBytes"),
  /** Requests and responses that the nodes send over their data and client connections. */
  FRAMES("frames"),
  /** By the nodes and the client together. */
  ALL_ALLOCATED_BYTES("allAllocatedBytes"),
  /** Bytes that one replica writes to its logs, including those that compaction copies. */
  LOG_BYTES("logBytes"),
  /** From files and sockets. */
  READ_BYTES("readBytes"),
  /** Operations that share one flush on a replica. Unlike the other limits, this is a minimum. */
  OPERATIONS_PER_FLUSH("operationsPerFlush");

  /** For the idle minute, and for a work with one request in flight. */
  public static final List<CostMetric> USUAL =
      List.copyOf(EnumSet.range(MESSAGES, CLIENT_ALLOCATED_BYTES));

  private final String label;

  CostMetric(String label) {
    this.label = label;
  }

  @Override
  public String toString() {
    return label;
  }
}
