package io.tidemark.client.internal.core.consumer;

import io.tidemark.internal.retry.Backoff;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Decides how a {@code Table}, the in-memory map of each key's latest value in a topic, is loaded
 * and kept current. It performs no I/O, and returns {@link TableEffect}s for its actor to carry
 * out.
 *
 * <p>It reads the topic from the beginning and then follows new records. It starts over if its
 * contents may be wrong, for example because the topic was recreated or compaction removed a
 * tombstone before it was read.
 *
 * <p>Invariant: the loaded values become visible to the application only when the load has reached
 * the topic's end, so a reload does not replay a key's older values.
 */
public final class TableCore<K, V> {
  /** How long the table waits for an unknown topic, which may be created after the table starts. */
  private static final int MAX_MISSING_SECONDS = 30;

  private static final long NONE = -1;

  /**
   * The records read so far. Null until the topic is found, and between a failed read and the
   * reload.
   */
  private @Nullable TableRows<K, V> rows;

  private @Nullable UUID topicId;
  private boolean isLoaded;

  /** The sequence number of the latest request to catch up, starting at 1. */
  private long latestCatchUp;

  private long lastCompletedCatchUp;

  /**
   * The latest catch-up request that preceded the running topic lookup, or NONE if no lookup is
   * running.
   */
  private long catchUpAtLookup = NONE;

  /** The latest catch-up request that completes when the table reaches {@link #endOffsets}. */
  private long catchUpAtEndOffsets = NONE;

  /**
   * The end offset that the table must reach in each partition, or null while the offsets are
   * unknown.
   */
  private @Nullable List<Long> endOffsets;

  private long nowSeconds;
  private long missingSince = NONE;
  private long pausedUntil;
  private final Backoff reloadBackoffSeconds = new Backoff(1, 32);

  private final Function<TableRows.Row<K, V>, @Nullable V> valueIfMissed;

  /**
   * Creates the core of a table that has not loaded yet.
   *
   * @param valueIfMissed returns the value of a key whose tombstone has missed the given record,
   *     because their keys have different bytes
   */
  public TableCore(Function<TableRows.Row<K, V>, @Nullable V> valueIfMissed) {
    this.valueIfMissed = valueIfMissed;
  }

  /**
   * Advances the clock, and looks up the topic to discover added partitions. Call this method at
   * the start, and then every second.
   */
  public List<TableEffect<K, V>> handleTick() {
    nowSeconds++;
    return maybeRequestMetadata(new ArrayList<>());
  }

  /**
   * Registers the catch-up request with this sequence number, which waits for all records that are
   * committed now.
   */
  public List<TableEffect<K, V>> catchUp(long sequenceNumber) {
    latestCatchUp = Math.max(latestCatchUp, sequenceNumber);
    return maybeStartCatchUp(new ArrayList<>());
  }

  /**
   * Requests the topic's metadata if catch-up requests are waiting and no earlier catch-up is in
   * progress.
   */
  private List<TableEffect<K, V>> maybeStartCatchUp(List<TableEffect<K, V>> effects) {
    return catchUpAtEndOffsets == NONE && latestCatchUp > lastCompletedCatchUp
        ? maybeRequestMetadata(effects)
        : effects;
  }

  private List<TableEffect<K, V>> maybeRequestMetadata(List<TableEffect<K, V>> effects) {
    if (catchUpAtLookup == NONE && nowSeconds >= pausedUntil) {
      catchUpAtLookup = latestCatchUp;
      effects.add(new TableEffect.RequestMetadata<>());
    }
    return effects;
  }

  /** Records that the metadata request has failed, so that the next tick repeats it. */
  public void handleMetadataFailure() {
    catchUpAtLookup = NONE;
  }

  /**
   * Applies the topic's metadata. It starts reading new partitions, starts over if the topic was
   * recreated, and requests the end offsets if the load or a catch-up request needs them.
   *
   * @param newTopicId null when the broker does not know the topic
   */
  public List<TableEffect<K, V>> handleMetadata(@Nullable UUID newTopicId, int partitionCount) {
    long coveredCatchUp = catchUpAtLookup;
    catchUpAtLookup = NONE;
    List<TableEffect<K, V>> effects = new ArrayList<>();
    if (newTopicId == null) {
      if (missingSince == NONE) {
        missingSince = nowSeconds;
      }
      boolean hasTimedOut = topicId == null && nowSeconds - missingSince >= MAX_MISSING_SECONDS;
      return hasTimedOut ? List.of(new TableEffect.NoSuchTopic<>()) : effects;
    }
    if (rows != null && !newTopicId.equals(topicId)) {
      effects.add(discardRowsAndStopReading("the topic was deleted and created again"));
    }
    topicId = newTopicId;
    if (rows == null) {
      rows = new TableRows<>(valueIfMissed);
    }
    while (rows.partitionCount() < partitionCount) {
      effects.add(new TableEffect.Read<>(newTopicId, rows.partitionCount()));
      rows.addPartition();
    }
    if (catchUpAtEndOffsets == NONE && (!isLoaded || coveredCatchUp > lastCompletedCatchUp)) {
      catchUpAtEndOffsets = coveredCatchUp;
      effects.add(new TableEffect.FindEndOffsets<>());
    }
    return maybeStartCatchUp(effects);
  }

  /**
   * Sets the offsets, indexed by partition, that the table must reach in order to count as caught
   * up.
   */
  public List<TableEffect<K, V>> handleEndOffsets(List<Long> offsets) {
    endOffsets = offsets;
    return maybeCompleteCatchUp(new ArrayList<>());
  }

  /**
   * Applies fetched rows, and publishes the changes if the table is loaded. The table reloads
   * instead if compaction may have removed a tombstone before it was read.
   */
  public List<TableEffect<K, V>> handleFetch(TableRows.Fetch<K, V> fetch) {
    if (requireRows().mayMissTombstone(fetch)) {
      return handleReadFailure(
          "tombstones of partition %s expired before they were read; raise delete.retention.ms"
              .formatted(fetch.partition()));
    }
    List<TableEffect<K, V>> effects = new ArrayList<>();
    Map<K, V> changes = requireRows().apply(fetch);
    if (isLoaded && !changes.isEmpty()) {
      effects.add(new TableEffect.Changed<>(changes));
    }
    return maybeCompleteCatchUp(effects);
  }

  /**
   * Sets the read position to the partition's first offset, so that an empty partition counts as
   * loaded without a fetch.
   */
  public List<TableEffect<K, V>> handleStartOffset(int partition, long offset) {
    requireRows()
        .apply(new TableRows.Fetch<>(partition, List.of(), offset, TableRows.Log.NOTHING_REMOVED));
    return maybeCompleteCatchUp(new ArrayList<>());
  }

  /**
   * Completes the load and the current catch-up requests if every partition has reached its end
   * offset.
   */
  private List<TableEffect<K, V>> maybeCompleteCatchUp(List<TableEffect<K, V>> effects) {
    if (endOffsets == null || !requireRows().hasReached(endOffsets)) {
      return effects;
    }
    if (!isLoaded) {
      isLoaded = true;
      reloadBackoffSeconds.reset();
      effects.add(new TableEffect.Loaded<>(requireRows().values()));
    }
    lastCompletedCatchUp = catchUpAtEndOffsets;
    effects.add(new TableEffect.CaughtUp<>(lastCompletedCatchUp));
    catchUpAtEndOffsets = NONE;
    endOffsets = null;
    return maybeStartCatchUp(effects);
  }

  /**
   * Stops reading, because the table cannot continue at its position. The table reloads after a
   * backoff that grows with each failed load.
   */
  public List<TableEffect<K, V>> handleReadFailure(String reason) {
    pausedUntil = nowSeconds + reloadBackoffSeconds.nextDelay();
    return List.of(discardRowsAndStopReading(reason));
  }

  private TableEffect<K, V> discardRowsAndStopReading(String reason) {
    rows = null;
    isLoaded = false;
    catchUpAtEndOffsets = NONE;
    endOffsets = null;
    return new TableEffect.StopReading<>(reason);
  }

  private TableRows<K, V> requireRows() {
    if (rows == null) {
      throw new IllegalStateException("read results are delivered only while the table is reading");
    }
    return rows;
  }
}
