package io.tidemark.internal.kafka.partition;

import io.tidemark.common.ErrorCode;
import io.tidemark.common.IsolationLevel;
import io.tidemark.internal.kafka.common.KafkaErrors;
import io.tidemark.internal.kafka.common.TopicResolver;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.replica.FetchResponse;
import io.tidemark.internal.protocol.replica.FetchResponse.AbortedTransaction;
import io.tidemark.internal.protocol.replica.FetchResponse.CurrentLeader;
import io.tidemark.internal.record.RecordBatches;
import io.tidemark.internal.replication.ReadableRange;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.FetchResponseData.EpochEndOffset;
import org.apache.kafka.common.message.FetchResponseData.LeaderIdAndEpoch;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.record.internal.BaseRecords;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.jspecify.annotations.Nullable;

/**
 * Collects one partition's part of a Kafka Fetch response. While a request waits for {@code
 * fetch.min.bytes}, the partition can be read several times. Each read continues after the previous
 * one, so that no record is read again whenever another arrives.
 */
final class PartitionFetch {

  /** The first Fetch version that reports the current leader and diverging epochs (KIP-595). */
  private static final int FIRST_VERSION_WITH_CURRENT_LEADER = 12;

  /** Stands for the replica's response until there is one. It remains if the topic is unknown. */
  private static final FetchResponse NOT_READ =
      FetchResponse.failed(ErrorCode.UNKNOWN_TOPIC_ID, /* leaderId= */ -1, /* leaderEpoch= */ -1);

  private final SessionPartition partition;
  private final @Nullable PartitionId id;
  private final IsolationLevel isolation;

  /** The responses that had records, in order. Only a sole response can have file regions. */
  private final List<FetchResponse> parts = new ArrayList<>();

  /** The replica's last response, which has its newest offsets. */
  private FetchResponse latest = NOT_READ;

  private long nextOffset;
  private int sizeInBytes;

  PartitionFetch(SessionPartition partition, TopicResolver topics, IsolationLevel isolation) {
    SessionPartition.Key key = partition.key();
    this.partition = partition;
    this.id = topics.findPartition(key.topic(), key.topicId(), key.partition());
    this.isolation = isolation;
    this.nextOffset = partition.position().offset();
  }

  SessionPartition partition() {
    return partition;
  }

  /** Returns Tidemark's ID for the partition, or null if the partition does not exist. */
  @Nullable PartitionId id() {
    return id;
  }

  /** Returns the offset at which the next read begins. */
  long nextOffset() {
    return nextOffset;
  }

  /**
   * Returns the epoch of the record before {@link #nextOffset} if the client has named it, or −1.
   */
  int lastFetchedEpoch() {
    SessionPartition.Position position = partition.position();
    return nextOffset == position.offset() ? position.lastFetchedEpoch() : -1;
  }

  int sizeInBytes() {
    return sizeInBytes;
  }

  /** Adds a response of the replica. An error or a redirection discards the earlier records. */
  void add(FetchResponse fetched) {
    latest = fetched;
    if (isUrgent()) {
      parts.clear();
      sizeInBytes = 0;
    } else if (fetched.sizeInBytes() > 0) {
      parts.add(fetched);
      sizeInBytes += fetched.sizeInBytes();
    }
  }

  /** Notes the offsets of a replica that is not read, because the response has no room. */
  void addOffsets(ReadableRange range) {
    add(
        new FetchResponse(
            ErrorCode.NONE,
            range.highWatermark(),
            range.lastStableOffset(),
            range.startOffset(),
            /* diverging= */ null,
            CurrentLeader.UNKNOWN,
            List.of(),
            /* preferredReadReplica= */ -1,
            ByteBuffer.allocate(0)));
  }

  /** Lets the next read begin after these batches, of which there must be at least one. */
  void continueAfter(ByteBuffer batches) {
    nextOffset = RecordBatches.parse(batches).getLast().nextOffset();
  }

  /** Returns whether the replica's last response showed records from {@link #nextOffset} on. */
  boolean hasUnreadRecords() {
    boolean readsCommitted = isolation == IsolationLevel.READ_COMMITTED;
    return nextOffset < (readsCommitted ? latest.lastStableOffset() : latest.highWatermark());
  }

  /** Returns whether the client needs this result immediately, even without records. */
  boolean isUrgent() {
    return latest.error() != ErrorCode.NONE
        || latest.preferredReadReplica() >= 0
        || latest.diverging() != null;
  }

  /** Returns whether the same request would find nothing, unless the replica changes. */
  boolean isIdle() {
    return sizeInBytes == 0 && !isUrgent() && !hasUnreadRecords();
  }

  /** Returns whether there is anything that the session's earlier responses have not reported. */
  boolean hasNews() {
    return sizeInBytes > 0 || isUrgent() || !offsets().equals(partition.reported());
  }

  private SessionPartition.Offsets offsets() {
    return new SessionPartition.Offsets(
        latest.logStartOffset(), latest.lastStableOffset(), latest.highWatermark());
  }

  /**
   * Returns the partition's entry in the response, with the fields that the client's Fetch version
   * supports, and remembers that the client knows its offsets.
   */
  PartitionData report(short version) {
    partition.setReported(offsets());
    PartitionData entry =
        new PartitionData()
            .setPartitionIndex(partition.key().partition())
            .setErrorCode(errorCode(version))
            .setHighWatermark(latest.highWatermark())
            .setLastStableOffset(latest.lastStableOffset())
            .setLogStartOffset(latest.logStartOffset())
            .setAbortedTransactions(abortedTransactions())
            .setPreferredReadReplica(latest.preferredReadReplica())
            .setRecords(records());
    if (version < FIRST_VERSION_WITH_CURRENT_LEADER) {
      return entry;
    }
    FetchResponse.Diverging diverging = latest.diverging();
    if (diverging != null) {
      entry.setDivergingEpoch(
          new EpochEndOffset().setEpoch(diverging.epoch()).setEndOffset(diverging.endOffset()));
    }
    if (latest.error() != ErrorCode.NONE) {
      CurrentLeader leader = latest.currentLeader();
      entry.setCurrentLeader(
          new LeaderIdAndEpoch()
              .setLeaderId(leader.leaderId())
              .setLeaderEpoch(leader.leaderEpoch()));
    }
    return entry;
  }

  private short errorCode(short version) {
    return id == null
        ? TopicResolver.unknownPartitionError(partition.key().topic()).code()
        : KafkaErrors.translate(latest.error(), ApiKeys.FETCH, version).code();
  }

  private List<FetchResponseData.AbortedTransaction> abortedTransactions() {
    // A transaction that spans several reads is listed by each of them.
    return parts.stream()
        .flatMap(part -> part.abortedTransactions().stream())
        .distinct()
        .map(PartitionFetch::toKafka)
        .toList();
  }

  private static FetchResponseData.AbortedTransaction toKafka(AbortedTransaction aborted) {
    return new FetchResponseData.AbortedTransaction()
        .setProducerId(aborted.producerId())
        .setFirstOffset(aborted.firstOffset());
  }

  private BaseRecords records() {
    if (parts.size() == 1) {
      FetchResponse only = parts.getFirst();
      return only.regions().isEmpty()
          ? MemoryRecords.readableRecords(only.records())
          : new FileRegionRecords(only.regions());
    }
    ByteBuffer joined = ByteBuffer.allocate(sizeInBytes);
    parts.forEach(part -> joined.put(part.records().duplicate()));
    return MemoryRecords.readableRecords(joined.flip());
  }
}
