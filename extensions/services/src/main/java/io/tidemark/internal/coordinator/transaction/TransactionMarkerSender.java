package io.tidemark.internal.coordinator.transaction;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.coordinator.CoordinatorLog;
import io.tidemark.internal.coordinator.TopicIdAndPartitionCount;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.replica.WriteMarkerRequest;
import io.tidemark.internal.record.TransactionMarker;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Carries out the second phase of a transaction's two-phase commit. Once the coordinator's decision
 * is committed in its log, this class sends a commit or abort marker to each partition of the
 * transaction, and retries until the partition has confirmed it or was deleted.
 */
final class TransactionMarkerSender {
  private final int epoch;
  private final CoordinatorLog<TransactionRecord> log;
  private final Consumer<TransactionMetadata> onComplete;
  private final List<Runnable> retries = new ArrayList<>();
  private final Map<UUID, Integer> partitionCounts = new HashMap<>();

  /**
   * Topics that are not yet reflected in the partition counts, or null. The counts are updated only
   * when a transaction needs them.
   */
  private @Nullable Collection<TopicIdAndPartitionCount> newerTopics;

  /**
   * Creates the sender for the coordinator with this leader epoch.
   *
   * @param onComplete called when a transaction needs no further markers
   */
  TransactionMarkerSender(
      int epoch, CoordinatorLog<TransactionRecord> log, Consumer<TransactionMetadata> onComplete) {
    this.epoch = epoch;
    this.log = log;
    this.onComplete = onComplete;
  }

  void handleTopicsChanged(Collection<TopicIdAndPartitionCount> topics) {
    newerTopics = topics;
  }

  /**
   * Returns whether the partition exists. Only existing partitions can join a transaction, so one
   * that is unknown later has been deleted and needs no marker.
   */
  boolean exists(PartitionId id) {
    if (newerTopics != null) {
      partitionCounts.clear();
      newerTopics.forEach(topic -> partitionCounts.put(topic.id(), topic.count()));
      newerTopics = null;
    }
    return id.partition() >= 0 && id.partition() < partitionCounts.getOrDefault(id.topicId(), 0);
  }

  /** Sends a commit or abort marker to each partition of a transaction whose outcome is decided. */
  void sendMarkers(TransactionMetadata transaction) {
    if (transaction.partitions.isEmpty()) {
      // No markers are needed, but complete the transaction only at the next tick. Otherwise
      // waiting requests could change its state before the commit or abort is answered.
      retries.add(() -> onComplete.accept(transaction));
      return;
    }
    TransactionMarker marker = transaction.toMarker(epoch);
    transaction.partitions.forEach(
        id -> sendMarker(transaction, new WriteMarkerRequest(id, marker, transaction.isLegacy())));
  }

  /**
   * Sends one partition's marker, and queues a retry if that fails. The last confirmed marker
   * completes the transaction.
   */
  private void sendMarker(TransactionMetadata transaction, WriteMarkerRequest request) {
    log.sendAfterCommit(
        request,
        response -> {
          // A partition with a later epoch of the producer has ended this transaction already.
          boolean ended =
              response.error() == ErrorCode.NONE
                  || response.error() == ErrorCode.INVALID_PRODUCER_EPOCH;
          if (!ended && exists(request.partition())) {
            retries.add(() -> sendMarker(transaction, request));
          } else if (transaction.partitions.remove(request.partition())
              && transaction.partitions.isEmpty()) {
            onComplete.accept(transaction);
          }
        });
  }

  /**
   * Resends the markers that have failed since the last tick, and completes the transactions that
   * need no markers.
   */
  void retry() {
    List<Runnable> dueRetries = List.copyOf(retries);
    retries.clear();
    dueRetries.forEach(Runnable::run);
  }
}
