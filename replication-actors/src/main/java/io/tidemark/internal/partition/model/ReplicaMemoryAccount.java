package io.tidemark.internal.partition.model;

import static io.tidemark.internal.time.Deadlines.NEVER;
import static java.util.concurrent.TimeUnit.HOURS;

import io.tidemark.internal.log.LogEvent;
import io.tidemark.internal.log.producer.ProducerStates;
import io.tidemark.internal.memory.MemoryAccount;
import io.tidemark.internal.memory.MemoryBudget;
import io.tidemark.internal.memory.MemoryCategory;
import io.tidemark.internal.record.RecordBatch;
import org.jspecify.annotations.Nullable;

/**
 * Charges a replica's idempotent producer state and the record batches that wait for its disk to
 * the node's memory budget. When memory is short, it tells the leader to reject new producers or
 * further writes, so that clients cannot exhaust the heap.
 */
public final class ReplicaMemoryAccount {
  /** The estimated heap size of one producer's state, with entries for its last five batches. */
  private static final int PRODUCER_BYTES = 360;

  private static final int MARKER_BYTES = 160;
  private static final long AGING_INTERVAL_NANOS = HOURS.toNanos(1);

  /** A partition accepts this many producers even when the memory budget is used up. */
  private static final int GUARANTEED_PRODUCERS = 20;

  private final MemoryAccount producers;
  private final MemoryAccount writes;
  private long nextAgingNanos = NEVER;

  public ReplicaMemoryAccount(MemoryBudget budget, String topic) {
    this.producers = budget.open(MemoryCategory.PRODUCERS, topic);
    this.writes = budget.open(MemoryCategory.WRITES, topic);
  }

  /**
   * Updates the memory that is charged for producer state, and schedules the expiry of idle
   * producers if there are more than a few.
   */
  public void updateProducerBytes(ProducerStates states, long now) {
    long bytes =
        (long) PRODUCER_BYTES * states.asMap().size()
            + (long) MARKER_BYTES * states.transactions().markers().size();
    producers.set(bytes);
    nextAgingNanos =
        bytes < GUARANTEED_PRODUCERS * PRODUCER_BYTES
            ? NEVER
            : Math.min(nextAgingNanos, now + AGING_INTERVAL_NANOS);
  }

  /**
   * Returns when the producer state must next be aged with {@link #ageProducers}, so that idle
   * producers can expire.
   */
  public long nextAgingNanos() {
    return nextAgingNanos;
  }

  /**
   * Returns the hourly log event that ages the producer state, so that idle producers can expire
   * when memory is scarce, and schedules the next one.
   */
  public LogEvent ageProducers(long highWatermark, long now) {
    nextAgingNanos = now + AGING_INTERVAL_NANOS;
    return new LogEvent.ProducersAged(highWatermark, producers.isScarce());
  }

  /** Sets the memory that is charged for batches that wait for the disk. */
  public void setUnwrittenBytes(long bytes) {
    writes.set(bytes);
  }

  /**
   * Returns whether the batches that wait for the disk are within their share of the memory budget.
   */
  public boolean acceptsWrites() {
    return !writes.isAboveShare();
  }

  /**
   * Returns why a new producer's batch is rejected for lack of memory, or null. Evicting another
   * producer instead could let that producer's retries be appended twice.
   */
  public @Nullable String rejectionReason(RecordBatch batch, ProducerStates states) {
    int producerCount = states.asMap().size();
    boolean needsMemory =
        producerCount >= GUARANTEED_PRODUCERS
            && batch.hasProducerId()
            && !states.asMap().containsKey(batch.producerId());
    return needsMemory && !producers.hasRoom(PRODUCER_BYTES) ? producers.rejectionMessage() : null;
  }

  public void close() {
    producers.close();
    writes.close();
  }
}
