package io.tidemark.internal.partition.leader;

import static java.util.concurrent.TimeUnit.SECONDS;

import io.tidemark.internal.log.LogState;
import io.tidemark.internal.log.producer.ProducerStates;
import io.tidemark.internal.log.producer.ProducerStates.Completeness;
import io.tidemark.internal.protocol.replica.ProduceRequest;
import io.tidemark.internal.protocol.replica.ReplicaRequest;
import io.tidemark.internal.record.CorruptRecordException;
import io.tidemark.internal.record.RecordBatch;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether a leader accepts a batch from an idempotent producer of which its log has no
 * record.
 *
 * <p>A first sequence number above 0 has two possible causes. The log may have forgotten the
 * producer (KIP-360), and the batch should be accepted. Or the batch has overtaken the producer's
 * first batch during a failover, and accepting it would leave that first batch permanently out of
 * order (KAFKA-15591).
 *
 * <p>Needless errors make some clients lose records, so a batch is rejected only if there is
 * evidence that an earlier batch is missing: the log cannot have forgotten this producer, or this
 * replica has itself rejected another batch of the producer within the last ten seconds.
 *
 * <p>Producers retry in order. If the lowest rejected sequence number arrives again, it is
 * therefore accepted, because the earlier batches will never come. They may have gone to a deleted
 * topic of the same name.
 */
public final class UnknownProducerPolicy {
  private static final int MAX_PRODUCERS = 1_000;

  /**
   * How long a rejection counts. A batch that is not retried by then is assumed to have been
   * abandoned or written by another leader.
   */
  private static final long REJECTION_EXPIRY_NANOS = SECONDS.toNanos(10);

  private record Rejection(int sequence, long rejectedAtNanos) {
    boolean isExpired(long now) {
      return now - rejectedAtNanos > REJECTION_EXPIRY_NANOS;
    }
  }

  private final Map<Long, Rejection> lowestRejected = new LinkedHashMap<>();

  private static boolean isFromUnknownProducer(RecordBatch batch, ProducerStates producers) {
    return batch.hasProducerId()
        && !batch.isControl()
        && !producers.asMap().containsKey(batch.producerId());
  }

  /**
   * Remembers a request that was rejected before its batch was examined, for example because this
   * replica was a follower.
   *
   * @param log null until the log is recovered
   */
  public void recordRejection(ReplicaRequest<?> request, @Nullable LogState log, long now) {
    if (request instanceof ProduceRequest produce
        && log != null
        && log.producers().completeness() != Completeness.COMPLETE) {
      try {
        recordRejection(
            RecordBatch.at(produce.batches(), produce.batches().position()), log.producers(), now);
      } catch (CorruptRecordException e) {
        // A retry of a corrupt batch cannot be written either, so later batches need not wait for
        // it.
      }
    }
  }

  /**
   * Remembers a batch that the leader rejected with a retriable error, so that the producer's later
   * batches do not overtake its retry.
   */
  void recordRejection(RecordBatch batch, ProducerStates producers, long now) {
    if (isFromUnknownProducer(batch, producers)) {
      tryRemember(batch, now);
    }
  }

  /**
   * Returns whether the batch may be appended. It returns false, and remembers the rejection, if
   * the producer is unknown and an earlier batch of that producer seems to be missing.
   */
  boolean tryAccept(RecordBatch batch, ProducerStates producers, long now) {
    if (!isFromUnknownProducer(batch, producers)) {
      return true;
    }
    Rejection lowest = lowestRejected.get(batch.producerId());
    if (batch.baseSequence() == 0
        || (lowest != null && lowest.sequence() == batch.baseSequence())
        || (producers.completeness() != Completeness.COMPLETE
            && (lowest == null || lowest.isExpired(now)))) {
      lowestRejected.remove(batch.producerId());
      return true;
    }
    if (tryRemember(batch, now)) {
      return false;
    }
    // The table is full, so accept the batch. If it were rejected, producers could keep evicting
    // each other's entries before their retries arrive.
    lowestRejected.remove(lowestRejected.keySet().iterator().next());
    return true;
  }

  /**
   * Records the producer's lowest rejected sequence number, or returns false if the table is full.
   */
  private boolean tryRemember(RecordBatch batch, long now) {
    Rejection lowest = lowestRejected.get(batch.producerId());
    if (lowest == null
        && lowestRejected.size() == MAX_PRODUCERS
        && !lowestRejected.values().removeIf(it -> it.isExpired(now))) {
      return false;
    }
    if (lowest == null || lowest.isExpired(now) || batch.baseSequence() <= lowest.sequence()) {
      lowestRejected.put(batch.producerId(), new Rejection(batch.baseSequence(), now));
    }
    return true;
  }
}
