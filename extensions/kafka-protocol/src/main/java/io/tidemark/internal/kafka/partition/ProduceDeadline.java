package io.tidemark.internal.kafka.partition;

import io.tidemark.internal.broker.access.BrokerApi;
import java.time.Duration;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Set;
import org.apache.kafka.common.message.ProduceResponseData.PartitionProduceResponse;
import org.apache.kafka.common.protocol.Errors;

/**
 * Completes a Produce response when all its partitions have a result, or when the request's timeout
 * has passed. A timeout fails only the partitions that are still pending, because a producer
 * without idempotence would write the others a second time.
 *
 * <p>Invariant: the response is completed once, and no result changes it afterwards. This class is
 * thread-safe.
 */
final class ProduceDeadline {
  private final Set<PartitionProduceResponse> pending =
      Collections.newSetFromMap(new IdentityHashMap<>(/* expectedMaxSize= */ 2));
  private final Runnable onComplete;
  private Runnable cancelTimer = () -> {};

  /** Begins to wait for the partitions. Without any, the response is complete at once. */
  ProduceDeadline(List<PartitionProduceResponse> partitions, Runnable onComplete) {
    this.onComplete = onComplete;
    pending.addAll(partitions);
    if (partitions.isEmpty()) {
      onComplete.run();
    }
  }

  /** Starts the timer, unless all results have already arrived. */
  synchronized void expireAfter(Duration timeout, BrokerApi broker) {
    if (!pending.isEmpty()) {
      cancelTimer = broker.schedule(timeout, this::expire);
    }
  }

  /** Writes a partition's result into its entry, unless the partition has timed out. */
  void complete(PartitionProduceResponse partition, Runnable writeResult) {
    synchronized (this) {
      if (!pending.remove(partition)) {
        return;
      }
      writeResult.run();
      if (!pending.isEmpty()) {
        return;
      }
      cancelTimer.run();
    }
    onComplete.run();
  }

  private void expire() {
    List<PartitionProduceResponse> late;
    synchronized (this) {
      late = List.copyOf(pending);
    }
    for (PartitionProduceResponse partition : late) {
      complete(
          partition,
          () -> partition.setErrorCode(Errors.REQUEST_TIMED_OUT.code()).setBaseOffset(-1));
    }
  }
}
