package io.tidemark.internal.coordinator.group;

import static java.util.Objects.requireNonNull;
import static java.util.concurrent.TimeUnit.MINUTES;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.coordinator.CoordinatorLog;
import io.tidemark.internal.coordinator.group.record.GroupRecord;
import io.tidemark.internal.coordinator.group.record.GroupRecord.Pending;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.ProducerConnections;
import io.tidemark.internal.protocol.TopicName;
import io.tidemark.internal.protocol.TransactionalProducer;
import io.tidemark.internal.protocol.group.GroupRequest;
import io.tidemark.internal.protocol.group.GroupResponse;
import io.tidemark.internal.protocol.replica.DescribeProducersResponse.ActiveProducer;
import io.tidemark.internal.protocol.replica.TransactionRequest;
import io.tidemark.internal.protocol.replica.TransactionResponse;
import io.tidemark.internal.protocol.replica.WriteMarkerRequest;
import io.tidemark.internal.record.TransactionMarker;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;

/**
 * Handles, at the group coordinator, offset commits that are part of a producer's transaction
 * (KIP-447).
 *
 * <p>Such offsets stay pending until a commit or abort marker arrives. To be sure that one will,
 * this class first has the transaction coordinator register or verify the internal partition that
 * stores the group as part of the transaction.
 *
 * <p>Invariant: that confirmation counts only if no marker for the producer has arrived since it
 * was requested. Otherwise the transaction may already be over, and the offsets would stay pending
 * forever.
 */
final class TransactionalOffsetCommits {

  /**
   * How long offsets may stay pending before a warning is logged. This exceeds the maximum
   * transaction timeout.
   */
  private static final long HANGING_NANOS = MINUTES.toNanos(20);

  private static final long CHECK_INTERVAL_NANOS = MINUTES.toNanos(1);

  private final int epoch;
  private final PartitionId partition;
  private final GroupRegistry groups;
  private final OffsetCommitHandler offsetCommits;
  private final GroupSettings settings;
  private final CoordinatorLog<GroupRecord> log;
  private final Set<String> pendingGroupIds = new TreeSet<>();
  private final ProducerConnections connections = new ProducerConnections();

  /**
   * The producer ID of each unanswered request to a transaction coordinator, by verification ID. A
   * marker removes its producer's entries, so that those requests are repeated.
   */
  private final Map<Long, Long> verifications = new HashMap<>();

  private long nextVerificationId;

  /** The offsets of one transaction in one group. */
  private record GroupTransaction(
      String groupId, long producerId, short producerEpoch, long transaction) {}

  /** When to warn next about each transaction whose offsets are still pending. */
  private Map<GroupTransaction, Long> warningDeadlinesNanos = new HashMap<>();

  private long nextCheckNanos = Long.MIN_VALUE;

  TransactionalOffsetCommits(
      int epoch,
      PartitionId partition,
      GroupRegistry groups,
      GroupSettings settings,
      CoordinatorLog<GroupRecord> log) {
    this.settings = settings;
    this.epoch = epoch;
    this.partition = partition;
    this.groups = groups;
    this.offsetCommits = new OffsetCommitHandler(epoch, groups, settings, log);
    this.log = log;
  }

  void load(GroupRecord.OffsetsPending record) {
    groups.load(
        new GroupRecord.OffsetsCommitted(record.epoch(), record.groupId(), record.committed()));
    groups.requireGroup(record.groupId()).pendingOffsets.restore(record.pending());
    pendingGroupIds.add(record.groupId());
  }

  /**
   * Has the transaction coordinator confirm that the transaction includes the partition that stores
   * the group, and then stores the offsets as pending.
   */
  void handleCommit(GroupRequest.CommitInTransaction request, Consumer<GroupResponse> respond) {
    long verificationId = nextVerificationId++;
    verifications.put(verificationId, request.producer().producerId());
    log.sendAfterCommit(
        TransactionRequest.AddPartitions.forFirstWrite(request.producer(), partition),
        response -> {
          if (verifications.remove(verificationId) == null) {
            // A marker has arrived meanwhile, so the confirmed transaction may be over. Verify
            // again.
            handleCommit(request, respond);
          } else if (response instanceof TransactionResponse.Failed failed) {
            respond.accept(
                request.errorResponse(
                    failed.toWriteError(ErrorCode.COORDINATOR_LOAD_IN_PROGRESS), failed.message()));
          } else {
            respond.accept(storePendingOffsets(request, (TransactionResponse.Accepted) response));
          }
        });
  }

  /**
   * Adds the offsets of a verified transaction to the group's pending offsets, unless the request
   * may come from an abandoned connection (T16), the member is fenced or a limit is reached.
   */
  private GroupResponse storePendingOffsets(
      GroupRequest.CommitInTransaction request, TransactionResponse.Accepted added) {
    TransactionalProducer producer = request.producer();
    if (!connections.admit(producer, Set.copyOf(request.commit().offsets()).hashCode())) {
      return request.errorResponse(
          ErrorCode.COORDINATOR_LOAD_IN_PROGRESS, ProducerConnections.RETRY_MESSAGE);
    }
    GroupResponse rejection = offsetCommits.admitInTransaction(request.commit());
    if (rejection != null) {
      return rejection;
    }
    Group group = groups.requireGroup(request.groupId());
    Pending pending =
        new Pending(
            producer.producerId(),
            producer.epoch(),
            added.coordinatorEpoch(),
            added.transaction(),
            request.commit().offsets());
    if (group.pendingOffsets.bytesWith(pending) > settings.maxOffsetBytes()) {
      return request.errorResponse(
          ErrorCode.COORDINATOR_LOAD_IN_PROGRESS,
          "the offsets of open transactions would take more than %s bytes in group '%s'; try again"
              .formatted(settings.maxOffsetBytes(), group.id));
    }
    group.pendingOffsets.add(pending);
    pendingGroupIds.add(group.id);
    groups.handlePendingOffsetsChanged(group, List.of());
    return new GroupResponse.Done(ErrorCode.NONE);
  }

  /**
   * Commits or drops a producer's pending offsets in all groups, as its transaction marker says.
   * Rejects an outdated marker.
   */
  GroupResponse handleMarker(WriteMarkerRequest request) {
    TransactionMarker marker = request.marker();
    verifications.values().removeIf(producerId -> producerId == marker.producerId());
    if (!marker.commit()) {
      connections.handleAbort(marker.producerId());
    }
    List<Group> affected =
        groupsWithPendingOffsets().stream()
            .filter(it -> it.pendingOffsets.newestEntryOf(marker.producerId()) != null)
            .toList();
    if (affected.isEmpty()) {
      // Write a no-op record before acknowledging the marker. The write fails if this coordinator
      // has been replaced, and its successor may hold offsets that need the marker.
      log.append(() -> new GroupRecord.CoordinatorStarted(epoch));
    }
    for (Group group : affected) {
      Pending pending =
          requireNonNull(
              group.pendingOffsets.newestEntryOf(marker.producerId()),
              "the group was selected for this producer's offsets");
      if (marker.coordinatorEpoch() < pending.coordinatorEpoch()) {
        return new GroupResponse.Done(ErrorCode.TRANSACTION_COORDINATOR_FENCED);
      }
      if (!request.mayEndTransactionOf(pending.producerEpoch())
          || marker.isBefore(pending.transaction())) {
        return new GroupResponse.Done(ErrorCode.INVALID_PRODUCER_EPOCH);
      }
    }
    affected.forEach(
        group ->
            groups.handlePendingOffsetsChanged(
                group, group.pendingOffsets.endTransaction(marker.producerId(), marker.commit())));
    return new GroupResponse.Done(ErrorCode.NONE);
  }

  private List<Group> groupsWithPendingOffsets() {
    pendingGroupIds.removeIf(
        id -> {
          Group group = groups.get(id);
          return group == null || group.pendingOffsets.isEmpty();
        });
    return pendingGroupIds.stream().map(groups::requireGroup).toList();
  }

  /**
   * Describes the open transactions, as a partition's leader describes its own (KIP-664). They have
   * no first offset here. Tools select a transaction by that offset, so the producer ID stands in
   * for it.
   */
  GroupResponse describeProducers() {
    Map<Long, ActiveProducer> open = new TreeMap<>();
    for (Group group : groupsWithPendingOffsets()) {
      for (Pending pending : group.pendingOffsets.openTransactions()) {
        long id = pending.producerId();
        open.put(
            id,
            new ActiveProducer(id, pending.producerEpoch(), -1, pending.coordinatorEpoch(), id));
      }
    }
    return new GroupResponse.ProducersDescribed(ErrorCode.NONE, List.copyOf(open.values()));
  }

  /**
   * Warns about offsets that have been pending for so long that their transaction's marker must
   * have been lost.
   */
  void warnAboutHangingOffsets(long nowNanos) {
    if (nowNanos < nextCheckNanos) {
      return;
    }
    nextCheckNanos = nowNanos + CHECK_INTERVAL_NANOS;
    Map<GroupTransaction, Long> before = warningDeadlinesNanos;
    warningDeadlinesNanos = new HashMap<>();
    for (Group group : groupsWithPendingOffsets()) {
      for (Pending pending : group.pendingOffsets.openTransactions()) {
        GroupTransaction key =
            new GroupTransaction(
                group.id, pending.producerId(), pending.producerEpoch(), pending.transaction());
        long deadlineNanos = before.getOrDefault(key, nowNanos + HANGING_NANOS);
        warningDeadlinesNanos.put(
            key, nowNanos < deadlineNanos ? deadlineNanos : nowNanos + HANGING_NANOS);
        if (nowNanos >= deadlineNanos) {
          log.warn(
              "Offsets of producer %s have waited for their transaction for over 20 minutes, and block group '%.300s'; end it with: kafka-transactions abort --topic %s --partition %s --start-offset %1$s"
                  .formatted(
                      pending.producerId(), group.id, TopicName.GROUPS, partition.partition()));
        }
      }
    }
  }
}
