package io.tidemark.internal.backup.restore;

import io.tidemark.internal.backup.context.ReplicaRequestRounds;
import io.tidemark.internal.coordinator.group.record.GroupRecord;
import io.tidemark.internal.coordinator.group.record.GroupRecordCodec;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.TopicName;
import io.tidemark.internal.protocol.replica.BackupRequest.DescribeLog;
import io.tidemark.internal.protocol.replica.BackupResponse;
import io.tidemark.internal.protocol.replica.BackupResponse.LogOffsets;
import io.tidemark.internal.protocol.replica.FetchRequest;
import io.tidemark.internal.protocol.replica.FetchResponse;
import io.tidemark.internal.record.RecordBatch;
import io.tidemark.internal.record.RecordBatches;
import io.tidemark.internal.standby.StandbyRuntimeRecords;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Checks that a cluster has no application data before the backup of a whole cluster is restored
 * into it, so that the restore overwrites no such data. It asks all partition leaders for their
 * offsets. Internal topics get bookkeeping records as soon as nodes start, so their contents are
 * read as well: there, consumer offsets and the state of state machines or entities count as data.
 *
 * @param sealed whether the check also requires that all leaders already reject writes, so that an
 *     empty cluster is certain to stay empty
 * @param onResult called with a description of the data that was found, or with null if the cluster
 *     is empty
 * @param onInconclusive called instead, with the reason, if the check was inconclusive and must be
 *     repeated
 */
public record EmptyClusterCheck(
    MetadataImage image,
    boolean sealed,
    Consumer<@Nullable String> onResult,
    Consumer<String> onInconclusive) {

  private static final int FETCH_BYTES = 64 << 10;

  /** Starts the check by asking all partition leaders for their offsets. */
  public void start(ReplicaRequestRounds rounds, long timeoutMs) {
    List<PartitionId> partitions =
        image.topicsByName().keySet().stream()
            .flatMap(it -> image.partitionsOf(it).stream())
            .toList();
    rounds.sendWithRetries(
        ReplicaRequestRounds.AddressedRequest.toLeaders(partitions, image, DescribeLog::new),
        BackupResponse.class,
        timeoutMs,
        responses -> {
          Map<PartitionId, Long> endOffsets = new LinkedHashMap<>();
          for (int i = 0; i < partitions.size(); i++) {
            if (!(responses.get(i) instanceof LogOffsets offsets)) {
              continue;
            }
            if (offsets.startOffset() > 0
                || (offsets.endOffset() > 0 && !TopicName.isInternal(topicOf(partitions.get(i))))) {
              onResult.accept(describeNonEmptyTopic(partitions.get(i)));
              return;
            } else if (offsets.endOffset() > 0) {
              endOffsets.put(partitions.get(i), offsets.endOffset());
            }
          }
          String problem = ReplicaRequestRounds.describeFirstError(partitions, responses, image);
          if (problem == null
              && responses.stream()
                  .map(LogOffsets.class::cast)
                  .allMatch(
                      it -> (it.sealed() || !sealed) && it.highWatermark() == it.endOffset())) {
            readInternalTopics(endOffsets, rounds, timeoutMs);
          } else {
            onInconclusive.accept(Objects.requireNonNullElse(problem, "the leaders still write"));
          }
        });
  }

  /**
   * Fetches the non-empty partitions of internal topics, and reports whether they contain
   * application data. A partition that does not fit into one fetch counts as data.
   */
  private void readInternalTopics(
      Map<PartitionId, Long> endOffsets, ReplicaRequestRounds rounds, long timeoutMs) {
    List<PartitionId> partitions = List.copyOf(endOffsets.keySet());
    List<Long> expectedEnds = List.copyOf(endOffsets.values());
    rounds.sendWithRetries(
        partitions.stream()
            .map(
                partition ->
                    new ReplicaRequestRounds.AddressedRequest(
                        image.requirePartition(partition).leader(),
                        FetchRequest.forConsumer(
                            partition,
                            image.requirePartition(partition).leaderEpoch(),
                            0,
                            0,
                            FETCH_BYTES)))
            .toList(),
        FetchResponse.class,
        timeoutMs,
        responses -> {
          for (int i = 0; i < partitions.size(); i++) {
            PartitionId id = partitions.get(i);
            List<RecordBatch> batches = RecordBatches.parse(responses.get(i).records());
            if (batches.isEmpty()) {
              onInconclusive.accept(image.nameOf(id) + " cannot be read");
              return;
            }
            if (batches.get(batches.size() - 1).nextOffset() < expectedEnds.get(i)
                || batches.stream().anyMatch(it -> hasData(topicOf(id), it))) {
              onResult.accept(describeNonEmptyTopic(id));
              return;
            }
          }
          onResult.accept(null);
        });
  }

  /**
   * Returns whether a batch of an internal topic contains application data. Transactions need no
   * check here, because the controller rejects a restore once it has assigned a producer ID.
   */
  private static boolean hasData(String topic, RecordBatch batch) {
    if (topic.equals(TopicName.GROUPS)) {
      return batch.records().stream()
          .anyMatch(
              record ->
                  GroupRecordCodec.decode(SelectedBackup.valueOf(record))
                      instanceof GroupRecord.OffsetsCommitted);
    }
    return TopicName.hasStandbys(topic)
        && !batch.records().stream().allMatch(StandbyRuntimeRecords::isBookkeeping);
  }

  private String topicOf(PartitionId id) {
    return image.requireTopic(id.topicId()).name();
  }

  private String describeNonEmptyTopic(PartitionId id) {
    return "topic '%s' has records".formatted(topicOf(id));
  }
}
