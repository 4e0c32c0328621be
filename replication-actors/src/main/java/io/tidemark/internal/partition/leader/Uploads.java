package io.tidemark.internal.partition.leader;

import io.tidemark.internal.partition.model.ReplicaInput;
import io.tidemark.internal.partition.model.ReplicaTopicConfig;
import io.tidemark.internal.replication.LogWriter;
import io.tidemark.internal.replication.ReplicaStep;
import io.tidemark.internal.replication.leader.LeaderCore;
import org.jspecify.annotations.Nullable;

/**
 * Decides when a partition's leader uploads its log to the object store for backups, and tells the
 * leader how far the uploads have come. The backup module implements this interface, so that
 * replication knows neither the store nor its formats.
 *
 * <p>The leader needs the progress because retention and compaction would otherwise remove records
 * that no backup has yet. An instance serves one leader epoch. Like the leader, it has no clock and
 * performs no I/O: it adds a {@code ReplicaEffect.UploadTask} to a step, and later receives the
 * {@link ReplicaInput.UploadResult}.
 *
 * <p>Invariant: appends and commits never wait for an upload.
 */
public interface Uploads {

  /** Creates the uploads of each leader epoch. Only a node with an object store has a factory. */
  interface Factory {
    /**
     * Creates the uploads of a new leader. They report their progress with {@link
     * LeaderCore#setArchived}, from where it reaches the followers.
     */
    Uploads create(LeaderCore leader, LogWriter writer);

    /** Returns the configured time between two uploads of a partition, in milliseconds. */
    long intervalMs();
  }

  /**
   * Returns the offset up to which the store has all of the log's records. It is never below the
   * log start offset.
   */
  long archivedOffset();

  /**
   * Requests that the records below this offset be uploaded as soon as their transactions have
   * ended, without waiting for the upload interval.
   */
  void requestUpload(long offset);

  /**
   * Handles the controller's report that the store lacks records below this offset. If those
   * records count as uploaded, the store may have lost an object and must be checked again.
   */
  void handleMissingRecords(long offset, long now);

  /**
   * Returns whether a full copy of the compacted log, called a base, is being uploaded. A
   * compaction pass would force that upload to begin again.
   */
  boolean isUploadingBase();

  /** Returns why the uploads fail, or null while they work. */
  @Nullable String failure();

  /** Starts an upload or a listing of the store if one is due. Call this after every input. */
  void maybeStartTask(ReplicaTopicConfig topic, ReplicaStep step);

  /**
   * Handles the result of a task, and returns whether {@link #archivedOffset} may have changed. The
   * result of a task from an earlier leader epoch is ignored.
   */
  boolean handleResult(ReplicaInput.UploadResult result, ReplicaStep step);

  /** Returns the monotonic time in nanoseconds at which {@link #maybeStartTask} is next due. */
  long nextDeadline();
}
