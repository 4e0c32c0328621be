package io.tidemark.internal.backup.context;

/**
 * The settings that determine when the active controller backs up the cluster to the object store,
 * and how long backups are kept. All times are in milliseconds.
 *
 * @param enabled whether an object store for backups is configured on this node. A node without one
 *     can still restore a backup
 * @param intervalMs the time between two periodic backups
 * @param overdueMs backups are reported as overdue when the last complete backup is older than this
 * @param commitPauseMs how long a partition leader may stop advancing its high watermark, so that
 *     the controller can capture the end offsets of all partitions at the same instant. One
 *     millisecond is added for every ten partitions, and more for slow leaders. The timeouts of
 *     backup requests are derived from this value
 * @param uploadIntervalMs how often partition leaders upload their new records
 * @param newClusterAddress the address of one of the nodes, or empty. An operator sets it to
 *     confirm that the cluster has moved to new addresses, and was not started from copies of
 *     another cluster's disks
 */
public record BackupSettings(
    boolean enabled,
    long intervalMs,
    long retentionMs,
    long overdueMs,
    long commitPauseMs,
    long uploadIntervalMs,
    String newClusterAddress) {

  public static final long COMMIT_PAUSE_MS = 200;

  public static final String NO_STORE_MESSAGE =
      "backups are off; set tidemark.backup.url on all nodes to a directory or a bucket";

  /**
   * Returns the timeout of a request to a partition leader, which is also the backoff after a
   * failure.
   */
  public long timeoutMs() {
    return 5 * commitPauseMs;
  }

  /**
   * Returns how long a node may write to the store before it checks again that its cluster owns the
   * backup folder.
   */
  public long leaseMs() {
    return 5 * commitPauseMs;
  }

  /**
   * Returns the time that is allowed for sending a request to this many replicas at once and
   * collecting their responses.
   */
  public long roundMs(int replicaCount) {
    return commitPauseMs + replicaCount / 10;
  }
}
