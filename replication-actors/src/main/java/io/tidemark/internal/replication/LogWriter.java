package io.tidemark.internal.replication;

import io.tidemark.internal.log.LogEvent;
import io.tidemark.internal.log.LogEvent.BatchesAppended;
import io.tidemark.internal.log.LogState;
import io.tidemark.internal.record.RecordBatch;
import io.tidemark.internal.record.RecordBatches;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Queues the changes to a replica's log, such as appends, truncations and compaction results, and
 * has the replica's actor persist them one at a time. Replication, retention and compaction all
 * write through it, which gives their changes a single order.
 *
 * <p>Invariant: {@link #log()} changes only when the local journal has confirmed a write, so
 * records that are acknowledged on the basis of that state are durable. By default, durable means
 * flushed to disk. With {@code tidemark.replication.flush = os}, a partition's records have only
 * been handed to the operating system.
 */
public final class LogWriter {
  private final Deque<LogEvent> queue = new ArrayDeque<>();
  private LogState log;

  /** The event that is being written; null while the writer is idle. */
  private @Nullable LogEvent inFlight;

  /**
   * The cached result of {@link #withInFlight}; null until it is needed for the append in flight.
   */
  private @Nullable LogState logWithInFlight;

  private long writeStartNanos;
  private long lastWriteNanos;
  private long previousWriteNanos;

  public LogWriter(LogState recovered) {
    this.log = recovered;
  }

  /** Returns the log's state after the last durable write. */
  public LogState log() {
    return log;
  }

  /**
   * Returns the log's state including the append in flight, which lets replication overlap with the
   * local write. That append can still fail, so this state must not be acknowledged or shown to
   * consumers.
   */
  public LogState withInFlight() {
    if (logWithInFlight == null && inFlight instanceof BatchesAppended) {
      logWithInFlight = log.apply(inFlight);
    }
    return logWithInFlight == null ? log : logWithInFlight;
  }

  /**
   * Returns batches of the append that is being written, which readers cannot find on the disk yet.
   * Call this only while an append is in flight.
   */
  public ByteBuffer readInFlight(long fromOffset, int maxBytes) {
    if (!(inFlight instanceof BatchesAppended append)) {
      throw new IllegalStateException("no append is being written");
    }
    List<RecordBatch> batches = new ArrayList<>();
    int bytes = 0;
    for (RecordBatch batch : append.content().list()) {
      if (bytes > 0 && bytes + batch.sizeInBytes() > maxBytes) {
        break;
      }
      if (batch.nextOffset() > fromOffset) {
        batches.add(batch);
        bytes += batch.sizeInBytes();
      }
    }
    return RecordBatches.join(batches);
  }

  /** Returns the size of the append that is being written, or 0 if there is none. */
  public int inFlightBytes() {
    return inFlight instanceof BatchesAppended it ? it.batches().remaining() : 0;
  }

  /** Returns whether a write has started and is not durable yet. */
  public boolean isBusy() {
    return inFlight != null;
  }

  /** Returns when the write in flight began. The value is meaningful only while {@link #isBusy}. */
  public long writeStartNanos() {
    return writeStartNanos;
  }

  /** Returns how long the last finished write took. */
  public long lastWriteNanos() {
    return lastWriteNanos;
  }

  /**
   * Returns the shorter of the last two write durations, so that a single slow write does not
   * count.
   */
  public long usualWriteNanos() {
    return Math.min(lastWriteNanos, previousWriteNanos);
  }

  /** Returns whether an event of log compaction is queued or being written. */
  public boolean hasPendingCompactionEvent() {
    return inFlight instanceof LogEvent.CompactionEvent
        || (!queue.isEmpty()
            && queue.stream().anyMatch(LogEvent.CompactionEvent.class::isInstance));
  }

  /** Writes the event after all earlier ones. */
  public void write(LogEvent event, ReplicaStep step) {
    queue.add(event);
    maybeStartNextWrite(step);
  }

  /**
   * Completes the write in flight, which has produced the given state, and starts the next queued
   * write. Returns the event that is now durable.
   */
  public LogEvent completeWrite(LogState state, ReplicaStep step) {
    LogEvent written = inFlight;
    if (written == null) {
      throw new IllegalStateException("no event was being written");
    }
    LogInvariants.checkWrite(log, written, state);
    log = state;
    previousWriteNanos = lastWriteNanos;
    lastWriteNanos = Math.max(0, step.now() - writeStartNanos);
    inFlight = null;
    logWithInFlight = null;
    maybeStartNextWrite(step);
    return written;
  }

  /**
   * Drops the queued events when the replica's role ends. The events of log compaction are kept,
   * because compaction continues across roles.
   */
  public void dropQueued() {
    queue.removeIf(event -> !(event instanceof LogEvent.CompactionEvent));
  }

  /**
   * Drops all events that have not been started, because the log has failed or is being deleted.
   */
  public void close() {
    queue.clear();
  }

  private void maybeStartNextWrite(ReplicaStep step) {
    if (inFlight == null && !queue.isEmpty()) {
      inFlight = queue.poll();
      writeStartNanos = step.now();
      step.add(new ReplicaEffect.Persist(inFlight));
    }
  }
}
