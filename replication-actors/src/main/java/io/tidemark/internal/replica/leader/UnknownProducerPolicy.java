package io.tidemark.internal.replica.leader;

import io.tidemark.internal.log.LogState;
import io.tidemark.internal.log.producer.EarlierProducers;
import io.tidemark.internal.log.producer.ProducerStates;
import io.tidemark.internal.protocol.replica.ProduceRequest;
import io.tidemark.internal.protocol.replica.ReplicaRequest;
import io.tidemark.internal.record.CorruptRecordException;
import io.tidemark.internal.record.RecordBatch;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * Decides with which batch a producer may begin that the log does not know.
 *
 * <p>A sequence above 0 has two causes. The log may have forgotten the producer (KIP-360). Or the
 * batch has overtaken the producer's first batch during a change of leader. That first batch would
 * then be out of order until its producer gives up (KAFKA-15591).
 *
 * <p>A batch is refused only if an earlier one is certainly missing: the log knows all its
 * producers, or this replica has refused the earlier one, in any role. A needless error makes some
 * clients lose records.
 *
 * <p>Producers retry their batches in order. If the lowest refused sequence comes again, the
 * earlier ones are gone, for example with a deleted topic of the same name.
 */
public final class UnknownProducerPolicy {
  private static final int MAX_PRODUCERS = 1_000;

  /** A batch that is not retried for so long was given up, or was written elsewhere. */
  private static final long RETRY_NANOS = 10_000_000_000L;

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
   * The replica has refused the request without a look at its batch, for example as a follower.
   *
   * @param log null until it is recovered
   */
  public void refused(ReplicaRequest<?> request, LogState log, long now) {
    if (request instanceof ProduceRequest produce
        && log != null
        && !log.producers().earlier().equals(EarlierProducers.NONE)) {
      try {
        refused(
            RecordBatch.at(produce.batches(), produce.batches().position()), log.producers(), now);
      } catch (CorruptRecordException e) {
        // Its retry cannot be written either, so nothing must wait for it.
      }
    }
  }

  /** The leader has refused the batch for another reason, and its producer will retry it. */
  void refused(RecordBatch batch, ProducerStates producers, long now) {
    if (isFirst(batch, producers)) {
      remember(batch, now);
    }
  }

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
    // Otherwise so many producers could push each other out before their retries, without end.
    lowestRefused.remove(lowestRefused.keySet().iterator().next());
    return true;
  }

  /** False if there is no room. */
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
