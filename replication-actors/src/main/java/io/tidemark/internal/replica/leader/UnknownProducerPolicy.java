package io.tidemark.internal.replica.leader;

import static java.util.concurrent.TimeUnit.SECONDS;
import org.jspecify.annotations.Nullable;
import io.tidemark.internal.format.EarlierProducers;
import io.tidemark.internal.log.LogState;
import io.tidemark.internal.log.producer.ProducerStates;
import io.tidemark.internal.protocol.replica.ProduceRequest;
import io.tidemark.internal.protocol.replica.ReplicaRequest;
import io.tidemark.internal.record.CorruptRecordException;
import io.tidemark.internal.record.RecordBatch;
import java.util.LinkedHashMap;
import java.util.Map;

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
  private static final long RETRY_NANOS = SECONDS.toNanos(10);

  private record Rejection(int sequence, long at) {
    boolean isOld(long now) {
      return now - at > RETRY_NANOS;
    }
  }

  private final Map<Long, Rejection> lowestRefused = new LinkedHashMap<>();

  private static boolean isFirst(RecordBatch batch, ProducerStates producers) {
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
  public void refused(ReplicaRequest<?> request, @Nullable LogState log, long now) {
    if (request instanceof ProduceRequest produce
        && log != null
        && !log.producers().earlier().equals(EarlierProducers.NONE)) {
      try {
        refused(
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
  void refused(RecordBatch batch, ProducerStates producers, long now) {
    if (isFirst(batch, producers)) {
      remember(batch, now);
    }
  }

  /** Returns whether the batch may be appended. It returns false, and remembers the rejection, if the producer is unknown and an earlier batch of that producer seems to be missing. */
  boolean admits(RecordBatch batch, ProducerStates producers, long now) {
    if (!isFirst(batch, producers)) {
      return true;
    }
    Rejection lowest = lowestRefused.get(batch.producerId());
    if (batch.baseSequence() == 0
        || (lowest != null && lowest.sequence() == batch.baseSequence())
        || (producers.earlier().mayInclude(batch.producerId())
            && (lowest == null || lowest.isOld(now)))) {
      lowestRefused.remove(batch.producerId());
      return true;
    }
    if (remember(batch, now)) {
      return false;
    }
    // The table is full, so accept the batch. If it were rejected, producers could keep evicting
    // each other's entries before their retries arrive.
    lowestRefused.remove(lowestRefused.keySet().iterator().next());
    return true;
  }

  /**
   * Records the producer's lowest rejected sequence number, or returns false if the table is full.
   */
  private boolean remember(RecordBatch batch, long now) {
    Rejection lowest = lowestRefused.get(batch.producerId());
    if (lowest == null
        && lowestRefused.size() == MAX_PRODUCERS
        && !lowestRefused.values().removeIf(it -> it.isOld(now))) {
      return false;
    }
    if (lowest == null || lowest.isOld(now) || batch.baseSequence() <= lowest.sequence()) {
      lowestRefused.put(batch.producerId(), new Rejection(batch.baseSequence(), now));
    }
    return true;
  }
}
