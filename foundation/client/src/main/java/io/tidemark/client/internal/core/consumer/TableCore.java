package io.tidemark.client.internal.core.consumer;

import org.jspecify.annotations.Nullable;
import io.tidemark.internal.retry.Backoff;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;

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
  private long calls;

  private long answeredCalls;

  /**
   * The latest catch-up request that preceded the running topic lookup, or NONE if no lookup is
   * running.
   */
  private long lookUpFor = NONE;

  /** The latest catch-up request that completes when the table reaches {@link #ends}. */
  private long endsFor = NONE;

  /**
   * The end offset that the table must reach in each partition, or null while the offsets are
   * unknown.
   */
  private @Nullable List<Long> ends;

  private long seconds;
  private long missingSince = NONE;
  private long pausedUntil;
  private final Backoff pauseSeconds = new Backoff(1, 32);

  /**
   * Advances the clock, and looks up the topic to discover added partitions. Call this method at
   * the start, and then every second.
   */
  public List<TableEffect<K, V>> secondPassed() {
    seconds++;
    return lookUp(new ArrayList<>());
  }

  /**
   * Registers the catch-up request with this sequence number, which waits for all records that are
   * committed now.
   */
  public List<TableEffect<K, V>> catchUp(long call) {
    calls = Math.max(calls, call);
    return lookUpForCalls(new ArrayList<>());
  }

  /** Requests the topic's metadata if catch-up requests are waiting and no earlier catch-up is in progress. */
  private List<TableEffect<K, V>> lookUpForCalls(List<TableEffect<K, V>> out) {
    return endsFor == NONE && calls > answeredCalls ? lookUp(out) : out;
  }

  private List<TableEffect<K, V>> lookUp(List<TableEffect<K, V>> out) {
    if (lookUpFor == NONE && seconds >= pausedUntil) {
      lookUpFor = calls;
      out.add(new TableEffect.LookUp<>());
    }
    return out;
  }

  /** Records that the metadata request has failed, so that the next tick repeats it. */
  public void lookUpFailed() {
    lookUpFor = NONE;
  }

  /**
   * Applies the topic's metadata. It starts reading new partitions, starts over if the topic was recreated, and requests the end offsets if the load or a catch-up request needs them.
   *
   * @param id null when the broker does not know the topic
   */
  public List<TableEffect<K, V>> described(@Nullable UUID id, int partitions) {
    long covered = lookUpFor;
    lookUpFor = NONE;
    List<TableEffect<K, V>> out = new ArrayList<>();
    if (id == null) {
      if (missingSince == NONE) { missingSince = seconds; }
      boolean isTypo = topicId == null && seconds - missingSince >= MAX_MISSING_SECONDS;
      return isTypo ? List.of(new TableEffect.NoSuchTopic<>()) : out;
    }
    if (rows != null && !id.equals(topicId)) {
      out.add(stop("the topic was deleted and created again"));
    }
    topicId = id;
    if (rows == null) { rows = new TableRows<>(); }
    while (rows.partitions() < partitions) {
      out.add(new TableEffect.Read<>(id, rows.partitions()));
      rows.addPartition();
    }
    if (endsFor == NONE && (!isLoaded || covered > answeredCalls)) {
      endsFor = covered;
      out.add(new TableEffect.FindEnds<>());
    }
    return lookUpForCalls(out);
  }

  /** Sets the offsets, indexed by partition, that the table must reach in order to count as caught up. */
  public List<TableEffect<K, V>> endsFound(List<Long> offsets) {
    ends = offsets;
    return advance(new ArrayList<>());
  }

  /** Applies fetched rows, and publishes the changes if the table is loaded. The table reloads instead if compaction may have removed a tombstone before it was read. */
  public List<TableEffect<K, V>> fetched(TableRows.Fetch<K, V> fetch) {
    if (requireRows().mayMissTombstone(fetch)) {
      return readFailed(
          "tombstones of partition %s expired before they were read; raise delete.retention.ms"
              .formatted(fetch.partition()));
    }
    List<TableEffect<K, V>> out = new ArrayList<>();
    Map<K, V> changes = requireRows().apply(fetch);
    if (isLoaded && !changes.isEmpty()) {
      out.add(new TableEffect.Changed<>(changes));
    }
    return advance(out);
  }

  /**
   * Sets the read position to the partition's first offset, so that an empty partition counts as
   * loaded without a fetch.
   */
  public List<TableEffect<K, V>> startFound(int partition, long offset) {
    requireRows().apply(new TableRows.Fetch<>(partition, List.of(), offset, TableRows.Log.NOTHING_REMOVED));
    return advance(new ArrayList<>());
  }

  /** Completes the load and the current catch-up requests if every partition has reached its end offset. */
  private List<TableEffect<K, V>> advance(List<TableEffect<K, V>> out) {
    if (ends == null || !requireRows().hasReached(ends)) {
      return out;
    }
    if (!isLoaded) {
      isLoaded = true;
      pauseSeconds.reset();
      out.add(new TableEffect.Loaded<>(requireRows().values()));
    }
    answeredCalls = endsFor;
    out.add(new TableEffect.CaughtUp<>(answeredCalls));
    endsFor = NONE;
    ends = null;
    return lookUpForCalls(out);
  }

  /**
   * Stops reading, because the table cannot continue at its position. The table reloads after a
   * backoff that grows with each failed load.
   */
  public List<TableEffect<K, V>> readFailed(String reason) {
    pausedUntil = seconds + pauseSeconds.next();
    return List.of(stop(reason));
  }

  private TableEffect<K, V> stop(String reason) {
    rows = null;
    isLoaded = false;
    endsFor = NONE;
    ends = null;
    return new TableEffect.StopReading<>(reason);
  }

private TableRows<K, V> requireRows() { if (rows == null) { throw new IllegalStateException("read results are delivered only while the table is reading"); } return rows; }
}
