package io.tidemark.bench.budget;

import java.util.EnumSet;
import java.util.List;

/** The counts of a work. The first six are sums over the three nodes. */
public enum CostMetric {
  /** Handled by actors, without those of Akka's transport and membership. */
  MESSAGES("messages"),
  /** Those that read or write. Waiting shows as wake-ups. */
  SYSTEM_CALLS("systemCalls"),
  FLUSHES("flushes"),
  WAKE_UPS("wakeUps"),
  /** On the heap. */
  ALLOCATED_BYTES("allocatedBytes"),
  /** To files and sockets. */
  WRITTEN_BYTES("writtenBytes"),
  CLIENT_ALLOCATED_BYTES("clientAllocatedBytes"),
  /** By the nodes and the client together. */
  ALL_ALLOCATED_BYTES("allAllocatedBytes"),
  /** That one replica writes to its logs, with the cleaner's copies. */
  LOG_BYTES("logBytes"),
  /** From files and sockets. */
  READ_BYTES("readBytes"),
  /** Of one replica. Its limit is a minimum. */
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
