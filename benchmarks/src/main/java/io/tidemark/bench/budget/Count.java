package io.tidemark.bench.budget;

/** The counts of a work. All but the last are sums over the three nodes. */
public enum Count {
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
  CLIENT_ALLOCATED_BYTES("clientAllocatedBytes");

  private final String label;

  Count(String label) {
    this.label = label;
  }

  @Override
  public String toString() {
    return label;
  }
}
