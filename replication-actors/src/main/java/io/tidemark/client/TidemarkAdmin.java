package io.tidemark.client;

import akka.stream.javadsl.Sink;
import akka.stream.javadsl.Source;
import io.tidemark.common.ErrorCode;
import io.tidemark.common.PartitionState;
import io.tidemark.protocol.CommittedOffset;
import io.tidemark.protocol.ControllerRequest;
import io.tidemark.protocol.ControllerRequest.AddVoter;
import io.tidemark.protocol.ControllerRequest.AlterPartitionReassignment;
import io.tidemark.protocol.ControllerRequest.RemoveVoter;
import io.tidemark.protocol.ControllerResponse;
import io.tidemark.protocol.PartitionId;
import io.tidemark.wire.BrokerMessage;
import io.tidemark.wire.BrokerMessage.AskController;
import io.tidemark.wire.BrokerMessage.ControllerAnswered;
import io.tidemark.wire.BrokerMessage.ListTopics;
import io.tidemark.wire.BrokerMessage.TopicsListed;
import io.tidemark.wire.ReplicaMessage;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * Administers a cluster: topics, consumer groups, replicas, and the voters of the controller
 * quorum. {@link TidemarkClient#admin} returns it.
 */
public final class TidemarkAdmin {
  private static final Duration VOTERS = Duration.ofSeconds(35);
  private static final Duration DESCRIBE = Duration.ofSeconds(3);

  /** Number of parallel look-ups of log ends. */
  private static final int PARALLELISM = 16;

  private final TidemarkClient client;
  private final Asking asking;
  private final GroupCoordinatorClient groups;
  private final Duration apiTimeout;

  TidemarkAdmin(TidemarkClient client, Asking asking, Duration apiTimeout) {
    this.client = client;
    this.asking = asking;
    this.groups = new GroupCoordinatorClient(client.nodes(), asking);
    this.apiTimeout = apiTimeout;
  }

  /** Creates, deletes and lists access rules. */
  public AclAdmin acls() {
    return new AclAdmin(client);
  }

  /**
   * The names and ids of all topics, internal ones included. Fails with {@link TopicFailure} when
   * no broker answers.
   */
  public CompletionStage<SortedMap<String, UUID>> listTopics() {
    return listTopics(new TreeMap<>());
  }

  private CompletionStage<SortedMap<String, UUID>> listTopics(SortedMap<String, UUID> known) {
    String after = known.isEmpty() ? "" : known.lastKey();
    return Asking.orFail(
            asking.any(
                TopicsListed.class,
                replyTo -> new ListTopics(after, replyTo),
                DESCRIBE,
                listed -> true),
            silence -> new TopicFailure(silence.error(), null, silence.getMessage()))
        .thenCompose(
            listed -> {
              known.putAll(listed.topics());
              return listed.topics().size() < TopicsListed.MAX_TOPICS
                  ? CompletableFuture.completedFuture(known)
                  : listTopics(known);
            });
  }

  /**
   * The progress and the lag of a consumer group. A group that never committed has no partitions.
   * Fails with {@link GroupFailure} when the group's coordinator does not answer, and with {@link
   * ReadFailure} when the leader of one of its partitions does not.
   */
  public CompletionStage<GroupDescription> describeGroup(String groupId) {
    return groups
        .committedOffsets(groupId)
        .thenCombine(listTopics(), TidemarkAdmin::byName)
        .thenCompose(
            committed ->
                Source.from(committed.entrySet())
                    .mapAsync(PARALLELISM, it -> progress(it.getKey(), it.getValue()))
                    .runWith(Sink.seq(), client.system()))
        .thenApply(
            progress -> {
              SortedMap<TopicPartition, GroupDescription.Progress> partitions =
                  new TreeMap<>(TopicPartition.ORDER);
              progress.forEach(it -> partitions.put(it.getKey(), it.getValue()));
              return new GroupDescription(groupId, Collections.unmodifiableSortedMap(partitions));
            });
  }

  private static Map<TopicPartition, Long> byName(
      List<CommittedOffset> offsets, Map<String, UUID> topics) {
    Map<UUID, String> names = new HashMap<>();
    topics.forEach((name, id) -> names.put(id, name));
    Map<TopicPartition, Long> committed = new HashMap<>();
    for (CommittedOffset offset : offsets) {
      PartitionId partition = offset.partition();
      String name = names.get(partition.topicId());
      if (name != null) {
        committed.put(new TopicPartition(name, partition.partition()), offset.offset());
      }
    }
    return committed;
  }

  private CompletionStage<Map.Entry<TopicPartition, GroupDescription.Progress>> progress(
      TopicPartition partition, long committed) {
    return client
        .reader(partition.topic(), partition.partition())
        .thenCompose(reader -> reader.latest().whenComplete((latest, failure) -> reader.close()))
        .thenApply(
            latest -> Map.entry(partition, new GroupDescription.Progress(committed, latest)));
  }

  /**
   * Sets the offsets from which a group continues, for example to process records again. Stop all
   * members of the group first: a group with members is refused. {@link PartitionReader} looks up
   * offsets by time.
   *
   * <p>Fails with {@link GroupFailure} when the group has members or its coordinator does not
   * answer, and with {@link TopicFailure} when a partition does not exist. Then no offset is
   * changed.
   *
   * @param offsets the next record to read in each partition, from 0; the group's other partitions
   *     keep their offsets
   */
  public CompletionStage<Void> setGroupOffsets(String groupId, Map<TopicPartition, Long> offsets) {
    Map<TopicPartition, Long> wanted = Map.copyOf(offsets);
    List<String> topics = wanted.keySet().stream().map(TopicPartition::topic).distinct().toList();
    return Source.from(topics)
        .mapAsync(PARALLELISM, client::describeTopic)
        .runWith(Sink.seq(), client.system())
        .thenCompose(
            described -> {
              Map<String, TopicDescription> byName = new HashMap<>();
              described.forEach(topic -> byName.put(topic.topic(), topic));
              List<CommittedOffset> commits = new ArrayList<>();
              wanted.forEach(
                  (partition, offset) ->
                      commits.add(new CommittedOffset(idOf(partition, byName), offset, -1)));
              return groups.commit(groupId, commits);
            });
  }

  private static PartitionId idOf(TopicPartition partition, Map<String, TopicDescription> topics) {
    TopicDescription topic = topics.get(partition.topic());
    int partitions = topic.partitions().size();
    if (partition.partition() < 0 || partition.partition() >= partitions) {
      throw new TopicFailure(
          ErrorCode.UNKNOWN_TOPIC_OR_PARTITION,
          partition.topic(),
          "partition %d does not exist; the topic has only %d"
              .formatted(partition.partition(), partitions));
    }
    return new PartitionId(topic.topicId(), partition.partition());
  }

  /**
   * Deletes a partition's records below an offset (KIP-107). When the stage completes, the leader's
   * log starts there. The followers do the same soon after. Disk space is freed in whole segments.
   * Fails with {@link OffsetOutOfRange} when the offset is above the high watermark.
   *
   * @param offset the first record that stays; −1 deletes all committed records
   * @return the first offset of the leader's log, which may be higher than the one asked for
   */
  public CompletionStage<Long> deleteRecords(String topic, int partition, long offset) {
    return client
        .reader(topic, partition)
        .thenCompose(
            leader -> leader.deleteBefore(offset).whenComplete((start, failure) -> leader.close()));
  }

  /**
   * Moves a partition to other brokers while it is in use. Completes when the move has begun: the
   * new replicas copy the log, then the old ones are removed, see {@link PartitionState}. Fails
   * with {@link TopicFailure}.
   *
   * @param brokers the preferred leader first; null cancels a move. It replaces a move under way
   */
  public CompletionStage<Void> reassignPartition(
      String topic, int partition, List<Integer> brokers) {
    return client
        .ask(topic, new AlterPartitionReassignment(topic, partition, brokers))
        .thenCompose(
            response ->
                response instanceof ControllerResponse.Done
                    ? CompletableFuture.completedFuture(null)
                    : CompletableFuture.failedFuture(TidemarkClient.failure(topic, response)));
  }

  /**
   * Adds a voter to the controller quorum. Waits up to 30 s until the broker has replicated the
   * quorum's log, and completes when the change is committed. Use an odd number of voters. Fails
   * with {@link VoterFailure}.
   */
  public CompletionStage<Void> addVoter(int brokerId) {
    return changeVoters(new AddVoter(brokerId), brokerId);
  }

  /**
   * Removes a voter. If it is the active controller, another voter takes over. Fails with {@link
   * VoterFailure}.
   */
  public CompletionStage<Void> removeVoter(int brokerId) {
    return changeVoters(new RemoveVoter(brokerId), brokerId);
  }

  /** Sends the request to one broker only, because a completed change cannot be repeated. */
  private CompletionStage<Void> changeVoters(ControllerRequest change, int brokerId) {
    ClusterNodes nodes = client.nodes();
    CompletionStage<ControllerAnswered> answer =
        client
            .describeTopic(null)
            .thenCompose(
                cluster ->
                    nodes.ask(
                        cluster
                            .brokers()
                            .getOrDefault(cluster.controllerId(), nodes.bootstrap().get(0)),
                        ControllerAnswered.class,
                        replyTo -> new AskController(0, change, replyTo),
                        VOTERS));
    return Asking.orFail(
            answer,
            silence ->
                new VoterFailure(
                    ErrorCode.REQUEST_TIMED_OUT,
                    brokerId,
                    silence.getMessage() + "; the voters may or may not have been changed"))
        .thenCompose(
            answered -> {
              if (answered.response() instanceof ControllerResponse.Done) {
                return CompletableFuture.completedFuture(null);
              }
              String reason =
                  answered.response() instanceof ControllerResponse.Failed failed
                      ? failed.message()
                      : "unexpected answer " + answered.response();
              return CompletableFuture.failedFuture(
                  new VoterFailure(answered.response().error(), brokerId, reason));
            });
  }

  /**
   * The state of one replica. Fails with {@link TopicFailure}, also when its broker does not answer
   * within a few seconds.
   */
  public CompletionStage<ReplicaDescription> describeReplica(
      TopicDescription topic, int partition, int broker) {
    String address = topic.brokers().get(broker);
    if (topic.topicId() == null || partition < 0 || address == null) {
      ErrorCode error = ErrorCode.UNKNOWN_TOPIC_OR_PARTITION;
      String reason = "partition %d or broker %d does not exist".formatted(partition, broker);
      return CompletableFuture.failedFuture(new TopicFailure(error, topic.topic(), reason));
    }
    PartitionId id = new PartitionId(topic.topicId(), partition);
    return Asking.orFail(
            client
                .nodes()
                .ask(
                    address,
                    ReplicaMessage.Described.class,
                    replyTo -> new BrokerMessage.DescribeReplica(id, replyTo),
                    Asking.least(DESCRIBE, apiTimeout)),
            silence ->
                new TopicFailure(
                    ErrorCode.REQUEST_TIMED_OUT,
                    topic.topic(),
                    "broker %d did not describe its replica of partition %d: %s"
                        .formatted(broker, partition, silence.getMessage())))
        .thenApply(ReplicaDescription::of);
  }
}
