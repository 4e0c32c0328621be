package io.tidemark.testkit.internal.simulation;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.metadata.MetadataRecord;
import io.tidemark.internal.protocol.metadata.PartitionState;
import io.tidemark.internal.protocol.replica.FetchResponse.CurrentLeader;
import io.tidemark.internal.protocol.replica.ListOffsetsResponse;
import io.tidemark.internal.protocol.replica.ProduceRequest;
import io.tidemark.internal.protocol.replica.ProduceResponse;
import io.tidemark.internal.record.Record;
import io.tidemark.internal.record.RecordBatch;
import io.tidemark.machines.internal.core.model.MachineRecords;
import io.tidemark.machines.internal.core.model.Payload;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.Consumer;

/**
 * Stands in for the replication of one partition in the test kit's simulation. Tests of an
 * application need only the guarantees of replication, so this class keeps a single in-memory list
 * of committed batches instead of running the protocol.
 *
 * <p>Only the leader of the current epoch can append. When the leader changes, its pending appends
 * are reported as failed but may still be committed, as in a real cluster.
 */
final class ModelPartition {
  static final List<Integer> NODE_IDS = List.of(1, 2, 3);

  private record Append(ProduceRequest request, Consumer<ProduceResponse> onResponse) {}

  final List<RecordBatch> committedBatches = new ArrayList<>();
  final ModelTopics topics;
  final PartitionId id;

  private final Deque<Append> pendingAppends = new ArrayDeque<>();
  private int leaderEpoch = -1;

  ModelPartition(ModelTopics topics, PartitionId id) {
    this.topics = topics;
    this.id = id;
  }

  static List<ModelPartition> create(ModelTopics topics, String type, int count) {
    return topics.createTopic(type, count).stream()
        .map(it -> new ModelPartition(topics, it))
        .toList();
  }

  PartitionState state() {
    return topics.image().requirePartition(id);
  }

  /**
   * Starts a new leader epoch with the given leader, and fails the old leader's pending appends.
   *
   * @param keepsAppends whether the new leader has the uncommitted batches of the old one
   */
  void elect(int leader, boolean keepsAppends) {
    for (Append append : pendingAppends) {
      if (keepsAppends) {
        commitBatch(append);
      }
      append.onResponse().accept(notLeaderResponse());
    }
    pendingAppends.clear();
    leaderEpoch++;
    topics.apply(
        new MetadataRecord.PartitionChanged(
            id,
            new PartitionState(
                NODE_IDS, NODE_IDS, List.of(), leader, leaderEpoch, leaderEpoch, false)));
  }

  /**
   * Queues an append for the next {@link #commitPendingAppends}, or rejects it if it has an
   * outdated leader epoch.
   */
  void produce(ProduceRequest request, Consumer<ProduceResponse> onResponse) {
    if (request.leaderEpoch() == leaderEpoch) {
      pendingAppends.add(new Append(request, onResponse));
    } else {
      onResponse.accept(notLeaderResponse());
    }
  }

  private static ProduceResponse notLeaderResponse() {
    return ProduceResponse.failed(
        ErrorCode.NOT_LEADER_OR_FOLLOWER,
        /* leaderId= */ -1,
        /* leaderEpoch= */ -1,
        "another node leads");
  }

  void commitPendingAppends() {
    for (Append append = pendingAppends.poll(); append != null; append = pendingAppends.poll()) {
      long offset = commitBatch(append);
      append
          .onResponse()
          .accept(new ProduceResponse(ErrorCode.NONE, offset, 0, CurrentLeader.UNKNOWN, ""));
    }
  }

  /**
   * Commits a batch and returns its base offset. The offset can simply be written into the batch's
   * first field, which the checksum does not cover.
   */
  private long commitBatch(Append append) {
    long offset = endOffset();
    ByteBuffer batch = append.request().batches();
    ByteBuffer copy = ByteBuffer.allocate(batch.remaining()).put(batch.duplicate()).flip();
    committedBatches.add(RecordBatch.at(copy.putLong(0, offset), 0));
    return offset;
  }

  /** Returns whether no append is pending, and the committed log ends at the given offset. */
  boolean isIdleAt(long offset) {
    return pendingAppends.isEmpty() && endOffset() == offset;
  }

  /**
   * Passes each committed event in the offset range to the callback, with its state machine's ID.
   */
  void replay(long startOffset, long endOffset, BiConsumer<String, Payload> onEvent) {
    for (RecordBatch batch : committedBatches) {
      if (batch.nextOffset() > startOffset) {
        for (Record record : batch.records()) {
          Payload event = MachineRecords.eventOf(record.value(), record.headers());
          if (event != null && record.offset() >= startOffset && record.offset() < endOffset) {
            onEvent.accept(UTF_8.decode(record.requireKey().duplicate()).toString(), event);
          }
        }
      }
    }
  }

  long endOffset() {
    return committedBatches.isEmpty()
        ? 0
        : committedBatches.get(committedBatches.size() - 1).nextOffset();
  }

  /**
   * Returns a node's response to a request for the latest offset, which only the leader accepts.
   */
  ListOffsetsResponse listLatestOffset(int nodeId) {
    return nodeId == state().leader()
        ? ListOffsetsResponse.of(endOffset(), CurrentLeader.UNKNOWN)
        : ListOffsetsResponse.failed(ErrorCode.NOT_LEADER_OR_FOLLOWER, CurrentLeader.UNKNOWN);
  }
}
