package io.tidemark.client;

import akka.annotation.DoNotInherit;
import java.util.NavigableMap;
import org.jspecify.annotations.Nullable;

/** A snapshot of one replica of a partition, as reported by the replica itself. */
@DoNotInherit
public interface ReplicaDescription {
  /** Returns the partition number. */
  int partition();

  /** Returns the ID of the replica's broker. */
  int brokerId();

  /** Returns whether the replica is acting as the partition's leader. */
  boolean leader();

  /** Returns the latest leader epoch that the replica knows. */
  int leaderEpoch();

  /** Returns the leader epoch of the replica's last record, or -1 if it has no records. */
  int lastEpoch();

  /** Returns the first offset in the replica's log. */
  long startOffset();

  /** Returns the offset of the next record that the replica will append. */
  long endOffset();

  /** Returns the offset below which the replica knows all records to be committed. */
  long highWatermark();

  /**
   * Returns how many records the replica has truncated since it started, in order to match a
   * leader's log.
   */
  long truncatedRecords();

  /**
   * Returns how many fetched batches the replica has rejected since it started, because they were
   * corrupt or did not continue its log.
   */
  long refusedBatches();

  /** Returns why the replica is offline, or null if its log is working. */
  @Nullable String failure();

  /**
   * Returns up to 32 of the latest leader epochs in the replica's log, each keyed by the offset at
   * which the epoch starts.
   */
  NavigableMap<Long, Integer> epochsByStartOffset();
}
