package io.tidemark.client;

import akka.annotation.DoNotInherit;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The outcome of {@link TidemarkAdmin#compact} on each replica of a topic. */
@DoNotInherit
public interface CompactionResult {
  /** Returns the outcome for every replica, ordered by partition. */
  List<Replica> replicas();

  /** Returns the bytes that were removed from all replicas together. */
  default long freedBytes() {
    return replicas().stream().mapToLong(Replica::freedBytes).sum();
  }

  /** Returns the bytes that remain on the replicas that were compacted. */
  default long remainingBytes() {
    return replicas().stream().mapToLong(Replica::remainingBytes).sum();
  }

  /** Returns the replicas that were not compacted and therefore still have their old records. */
  default List<Replica> skipped() {
    return replicas().stream().filter(it -> it.skipped() != null).toList();
  }

  /** The outcome of compaction on one replica. */
  interface Replica {
    /** Returns the partition number. */
    int partition();

    /** Returns the ID of the replica's broker. */
    int broker();

    /** Returns the size of the removed records in bytes. */
    long freedBytes();

    /** Returns the size of the remaining records in bytes, or 0 if the replica was skipped. */
    long remainingBytes();

    /**
     * Returns why the replica was skipped, for example because its broker is down, or null if it
     * was compacted.
     */
    @Nullable String skipped();
  }
}
