package io.tidemark.internal.coordinator.group;

import static java.util.concurrent.TimeUnit.MINUTES;
import static java.util.Objects.requireNonNull;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.coordinator.CoordinatorLog;
import io.tidemark.internal.coordinator.group.record.GroupRecord;
import io.tidemark.internal.coordinator.group.record.GroupRecord.Pending;
import io.tidemark.internal.protocol.PartitionId;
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

  private static final long CHECK_NANOS = MINUTES.toNanos(1);

  private final int epoch;
  private final PartitionId partition;
  private final GroupRegistry groups;
  private final GroupSettings settings;
  private final CoordinatorLog<GroupRecord> log;
  private final Set<String> withPending = new TreeSet<>();

  /**
   * The producer ID of each unanswered request to a transaction coordinator, by verification ID. A
   * marker removes its producer's entries, so that those requests are repeated.
   */
  private final Map<Long, Long> verifications = new HashMap<>();

  private long nextVerificationId;

  /** The offsets of one transaction in one group. */
  private record Held(String groupId, long producerId, short producerEpoch, long transaction) {}

  /** When to warn next about each transaction whose offsets are still pending. */
  private Map<Held, Long> reportAt = new HashMap<>();
  private long checkAt = Long.MIN_VALUE;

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
    this.log = log;
  }

  void load(GroupRecord.OffsetsPending record) {
    groups.load(
        new GroupRecord.OffsetsCommitted(record.epoch(), record.groupId(), record.committed()));
    groups.requireGroup(record.groupId()).pending.restore(record.pending());
    withPending.add(record.groupId());
  }

  /** Has the transaction coordinator confirm that the transaction includes the partition that stores the group, and then stores the offsets as pending. */
  void commit(GroupRequest.CommitInTransaction request, Consumer<GroupResponse> answer) {
    long verificationId = nextVerificationId++;
    verifications.put(verificationId, request.producer().producerId());
    log.ask(
        TransactionRequest.AddPartitions.before(request.producer(), partition),
        response -> {
          if (verifications.remove(verificationId) == null) {
// A marker has arrived meanwhile, so the confirmed transaction may be over. Verify again.
            commit(request, answer);
          } else if (response instanceof TransactionResponse.Failed failed) {
            answer.accept(
                request.refused(
                    failed.errorOfWrite(ErrorCode.COORDINATOR_LOAD_IN_PROGRESS), failed.message()));
          } else {
            answer.accept(store(request, (TransactionResponse.Accepted) response));
          }
        });
  }

  /** Adds the offsets of a verified transaction to the group's pending offsets, unless the member is fenced or a limit is reached. */
  private GroupResponse store(
      GroupRequest.CommitInTransaction request, TransactionResponse.Accepted added) {
    GroupResponse refusal = groups.admitInTransaction(request.commit());
    if (refusal != null) {
      return refusal;
    }
    Group group = groups.requireGroup(request.groupId());
    TransactionalProducer producer = request.producer();
    Pending more =
        new Pending(
            producer.producerId(),
            producer.epoch(),
            added.coordinatorEpoch(),
            added.transaction(),
            request.commit().offsets());
    if (group.pending.bytesWith(more) > settings.maxOffsetBytes()) {
      return request.refused(
          ErrorCode.COORDINATOR_LOAD_IN_PROGRESS,
          "the offsets of open transactions would take more than %s bytes in group '%s'; try again"
              .formatted(settings.maxOffsetBytes(), group.id));
    }
    group.pending.add(more);
    withPending.add(group.id);
    groups.pendingChanged(group, List.of());
    return new GroupResponse.Done(ErrorCode.NONE);
  }

  /** Commits or drops a producer's pending offsets in all groups, as its transaction marker says. Rejects an outdated marker. */
  GroupResponse writeMarker(WriteMarkerRequest request) {
    TransactionMarker marker = request.marker();
    verifications.values().removeIf(producerId -> producerId == marker.producerId());
    List<Group> concerned =
        waiting().stream().filter(it -> it.pending.of(marker.producerId()) != null).toList();
    if (concerned.isEmpty()) {
      // Write a no-op record before acknowledging the marker. The write fails if this coordinator
      // has been replaced, and its successor may hold offsets that need the marker.
      log.append(() -> new GroupRecord.CoordinatorStarted(epoch));
    }
    for (Group group : concerned) {
      Pending pending = requireNonNull(group.pending.of(marker.producerId()), "the group was selected for this producer's offsets");
      if (marker.coordinatorEpoch() < pending.coordinatorEpoch()) {
        return new GroupResponse.Done(ErrorCode.TRANSACTION_COORDINATOR_FENCED);
      }
      if (!request.mayEnd(pending.producerEpoch()) || marker.isBefore(pending.transaction())) {
        return new GroupResponse.Done(ErrorCode.INVALID_PRODUCER_EPOCH);
      }
    }
    concerned.forEach(
        group ->
            groups.pendingChanged(group, group.pending.end(marker.producerId(), marker.commit())));
    return new GroupResponse.Done(ErrorCode.NONE);
  }

  private List<Group> waiting() {
    withPending.removeIf(id -> { Group group = groups.get(id); return group == null || group.pending.isEmpty(); });
    return withPending.stream().map(groups::requireGroup).toList();
  }

  /**
   * Describes the open transactions, as a partition's leader describes its own (KIP-664). They have no first
   * offset here. Tools select a transaction by that offset, so the producer ID stands in for it.
   */
  GroupResponse describe() {
    Map<Long, ActiveProducer> open = new TreeMap<>();
    for (Group group : waiting()) {
      for (Pending pending : group.pending.all()) {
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
  void timePassed(long now) {
    if (now < checkAt) {
      return;
    }
    checkAt = now + CHECK_NANOS;
    Map<Held, Long> before = reportAt;
    reportAt = new HashMap<>();
    for (Group group : waiting()) {
      for (Pending pending : group.pending.all()) {
        Held held =
            new Held(
                group.id, pending.producerId(), pending.producerEpoch(), pending.transaction());
        long due = before.getOrDefault(held, now + HANGING_NANOS);
        reportAt.put(held, now < due ? due : now + HANGING_NANOS);
        if (now >= due) {
          log.warn(
              "Offsets of producer %s have waited for their transaction for over 20 minutes, and block group '%.300s'; end it with: kafka-transactions abort --topic %s --partition %s --start-offset %1$s"
                  .formatted(
                      pending.producerId(), group.id, TopicName.GROUPS, partition.partition()));
        }
      }
    }
  }
}
