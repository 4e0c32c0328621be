package io.tidemark.client;

import java.util.List;
import org.jspecify.annotations.Nullable;

/** The result of {@code TidemarkAdmin.compact} for each replica, in the order of the partitions. */
public record CompactionResult(List<Replica> replicas) {
  /**
   * @param freedBytes size of the records that the pass removed
   * @param remainingBytes size of the replica's records after the pass
   * @param skipped why the replica ran no pass, such as a broker that is down; null when it ran one
   */
  public record Replica(
      int partition, int broker, long freedBytes, long remainingBytes, @Nullable String skipped) {}

  /** The sum over all replicas. */
  public long freedBytes() {
    return replicas.stream().mapToLong(Replica::freedBytes).sum();
  }

  /** The sum over the replicas that ran a pass. */
  public long remainingBytes() {
    return replicas.stream().mapToLong(Replica::remainingBytes).sum();
  }

  /** The replicas that ran no pass. They still have their old records. */
  public List<Replica> skipped() {
    return replicas.stream().filter(it -> it.skipped() != null).toList();
  }
}
