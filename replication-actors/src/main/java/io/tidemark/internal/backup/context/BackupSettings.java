package io.tidemark.internal.backup.context;

/**
 * When the controller takes backups, and how long they stay. All times are in ms.
 *
 * @param enabled whether this node has a store. Without one, it can still restore
 * @param overdueMs the last complete backup should not be older
 * @param holdMs how long a leader in a small cluster may pause its high watermark while a backup's
 *     end offsets are captured. The timeouts are multiples of this value
 * @param newClusterAddress the address of a node, with which an operator confirms that the cluster
 *     has moved to new addresses and is not a clone; empty for none
 */
public record BackupSettings(
    boolean enabled,
    long intervalMs,
    long retentionMs,
    long overdueMs,
    long holdMs,
    long uploadIntervalMs,
    String newClusterAddress) {

  public static final long HOLD_MS = 200;

  public static final String NO_STORE =
      "backups are off; set tidemark.backup.url on all nodes to a directory or a bucket";

  /** How long a leader may take to answer, and the pause after a failure. */
  public long timeoutMs() {
    return 5 * holdMs;
  }

  /**
   * How long a node may write to the store before it checks again that its cluster owns the backup
   * folder.
   */
  public long leaseMs() {
    return 5 * holdMs;
  }

  /** The time for a round of requests to this many replicas. */
  public long roundMs(int replicas) {
    return holdMs + replicas / 10;
  }
}
