package io.tidemark.internal.replication;

/**
 * Lets a test name only the replication settings that matter to it. The others have their defaults,
 * except that slow followers and slow disks are never detected, so that a test can hold back a
 * replica without changing the ISR.
 */
public final class ReplicaSettingsBuilder {
  private int fetchMaxBytes = ReplicaSettings.DEFAULT.fetchMaxBytes();
  private int fetchMaxWaitMs = ReplicaSettings.DEFAULT.fetchMaxWaitMs();
  private int fetchMinBytes = ReplicaSettings.DEFAULT.fetchMinBytes();
  private long requestTimeoutMs = ReplicaSettings.DEFAULT.requestTimeoutMs();
  private long retryBackoffMs = ReplicaSettings.DEFAULT.retryBackoffMs();
  private int pendingMaxBytes = ReplicaSettings.DEFAULT.pendingMaxBytes();
  private long retentionCheckMs = ReplicaSettings.DEFAULT.retentionCheckMs();

  /** Limits fetches to one byte, so that each response contains only its first batch. */
  public ReplicaSettingsBuilder oneBatchPerFetch() {
    fetchMaxBytes = 1;
    return this;
  }

  public ReplicaSettingsBuilder fetchMaxWaitMs(int value) {
    fetchMaxWaitMs = value;
    return this;
  }

  public ReplicaSettingsBuilder fetchMinBytes(int value) {
    fetchMinBytes = value;
    return this;
  }

  public ReplicaSettingsBuilder requestTimeoutMs(long value) {
    requestTimeoutMs = value;
    return this;
  }

  public ReplicaSettingsBuilder retryBackoffMs(long value) {
    retryBackoffMs = value;
    return this;
  }

  public ReplicaSettingsBuilder pendingMaxBytes(int value) {
    pendingMaxBytes = value;
    return this;
  }

  public ReplicaSettingsBuilder retentionCheckMs(long value) {
    retentionCheckMs = value;
    return this;
  }

  public ReplicaSettings build() {
    return new ReplicaSettings(
        fetchMaxBytes,
        fetchMaxWaitMs,
        fetchMinBytes,
        ReplicaSettings.DEFAULT.lagTimeMaxMs(),
        requestTimeoutMs,
        retryBackoffMs,
        pendingMaxBytes,
        retentionCheckMs,
        /* slowFollowerTimeMaxMs= */ Integer.MAX_VALUE,
        /* flushTimeMaxMs= */ Integer.MAX_VALUE);
  }
}
