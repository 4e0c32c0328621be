package io.tidemark.client;

import static java.util.Objects.requireNonNull;

import akka.Done;
import io.tidemark.client.internal.transport.ClusterNodes;
import io.tidemark.client.internal.transport.RequestRetrier;
import io.tidemark.common.ErrorCode;
import io.tidemark.common.GroupState;
import io.tidemark.common.PartitionDescription;
import io.tidemark.common.QuorumInfo;
import io.tidemark.internal.dispatch.ElasticThreadPool;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.TopicName;
import io.tidemark.internal.protocol.controller.ControllerRequest;
import io.tidemark.internal.protocol.controller.ControllerRequest.AddVoter;
import io.tidemark.internal.protocol.controller.ControllerRequest.AlterPartitionReassignment;
import io.tidemark.internal.protocol.controller.ControllerRequest.AlterTopicConfigs;
import io.tidemark.internal.protocol.controller.ControllerRequest.CreatePartitions;
import io.tidemark.internal.protocol.controller.ControllerRequest.CreateTopic;
import io.tidemark.internal.protocol.controller.ControllerRequest.DeleteTopic;
import io.tidemark.internal.protocol.controller.ControllerRequest.DescribeQuorum;
import io.tidemark.internal.protocol.controller.ControllerRequest.DescribeTopicConfigs;
import io.tidemark.internal.protocol.controller.ControllerRequest.DrainBroker;
import io.tidemark.internal.protocol.controller.ControllerRequest.ElectLeader;
import io.tidemark.internal.protocol.controller.ControllerRequest.RemoveVoter;
import io.tidemark.internal.protocol.controller.ControllerRequest.UnregisterBroker;
import io.tidemark.internal.protocol.controller.ControllerResponse;
import io.tidemark.internal.protocol.controller.ControllerResponse.QuorumDescribed;
import io.tidemark.internal.protocol.controller.ControllerResponse.TopicConfigs;
import io.tidemark.internal.wire.BrokerMessage;
import io.tidemark.internal.wire.BrokerMessage.AskController;
import io.tidemark.internal.wire.ReplicaMessage;
import io.tidemark.internal.wire.ReplicaMessage.ControllerAnswered;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/**
 * Administers a cluster: topics, consumer groups, replicas, and the voters of the controller
 * quorum. {@link TidemarkClient#admin} returns it. Calls fail with {@link TopicException}, unless
 * they name another failure. Brokers apply a change a moment after its call has completed.
 */
public final class TidemarkAdmin {
  private static final Duration VOTERS = Duration.ofSeconds(35);
  private static final Duration DESCRIBE = Duration.ofSeconds(3);

  private final ClusterNodes nodes;
  private final MetadataClient metadata;
  private final PartitionReaderFactory readers;
  private final GroupAdmin groups;
  private final CompactionAdmin compaction;
  private final Duration apiTimeout;
  private final ElasticThreadPool pool;

  TidemarkAdmin(
      ClusterNodes nodes,
      MetadataClient metadata,
      PartitionReaderFactory readers,
      GroupAdmin groups,
      CompactionAdmin compaction,
      Duration apiTimeout,
      ElasticThreadPool pool) {
    this.pool = pool;
    this.compaction = compaction;
    this.nodes = nodes;
    this.metadata = metadata;
    this.readers = readers;
    this.groups = groups;
    this.apiTimeout = apiTimeout;
  }

  /** Creates, deletes and lists access rules. */
  public AclAdmin acls() {
    return new AclAdmin(metadata, pool);
  }

  /** Takes, lists, checks and restores backups. */
  public BackupAdmin backups() {
    return new BackupAdmin(metadata, pool);
  }

  /**
   * The names and ids of all topics, internal ones included. Fails with {@link TopicException} when
   * no broker answers.
   */
  public CompletionStage<SortedMap<String, UUID>> listTopics() {
    return pool.deliver(metadata.listTopics());
  }

  /** Creates a topic, and returns its ID. */
  public CompletionStage<UUID> createTopic(NewTopic topic) {
    CreateTopic request = topic.request(false);
    return pool.deliver(change(topic.name(), request).thenApply(done -> request.topicId()));
  }

  /** Fails as {@link #createTopic} would, but creates nothing. */
  public CompletionStage<Done> validateTopic(NewTopic topic) {
    return pool.deliver(change(topic.name(), topic.request(true)));
  }

  /** The partitions of a topic. Fails when the topic does not exist. */
  public CompletionStage<TopicDescription> describeTopic(String topic) {
    return pool.deliver(metadata.describeTopic(topic));
  }

  /**
   * Deletes a topic and frees its disk space. A later topic of this name has none of its records or
   * offsets.
   *
   * <p>With backups, it first takes one. It fails with {@link TopicException} if that does not
   * complete, unless the topic's {@code retention-bytes} is 0.
   */
  public CompletionStage<Done> deleteTopic(String topic) {
    return pool.deliver(
        describeTopic(topic)
            .thenCompose(found -> change(topic, new DeleteTopic(topic, found.topicId()))));
  }

  /**
   * Deletes all machines of a type, with their events and timers. It needs DELETE on the type's
   * topic. If the type starts again, it is empty, and its revisions are above all earlier ones.
   *
   * <p>Fails with {@link TopicException} while a registered node has started the type, even if that
   * node is down. The type of the locks is never removed.
   *
   * @param type the type's name; {@code map.NAME} for a map
   */
  public CompletionStage<Done> removeMachineType(String type) {
    String topic = TopicName.MACHINES + type;
    return pool.deliver(
        describeTopic(topic)
            .thenCompose(
                found ->
                    change(topic, new ControllerRequest.RemoveMachineType(type, found.topicId()))));
  }

  /**
   * Adds partitions. Keys then belong to other partitions, but existing records do not move. A
   * producer refuses records for a new partition until it has learned of it; send them again.
   *
   * @param total the new number of partitions
   * @param assignment the brokers of each new partition; empty lets the controller choose
   */
  public CompletionStage<Done> createPartitions(
      String topic, int total, List<List<Integer>> assignment) {
    return pool.deliver(change(topic, new CreatePartitions(topic, total, assignment, false)));
  }

  /** The settings of a topic, with the defaults that it got at its creation. */
  public CompletionStage<Map<String, String>> describeTopicConfigs(String topic) {
    return pool.deliver(
        metadata
            .require(topic, new DescribeTopicConfigs(topic))
            .thenApply(found -> ((TopicConfigs) found).configs()));
  }

  /**
   * Changes settings of a topic while it is in use.
   *
   * @param reset settings that get their defaults again
   */
  public CompletionStage<Done> alterTopicConfigs(
      String topic, Map<String, String> set, List<String> reset) {
    return pool.deliver(change(topic, new AlterTopicConfigs(topic, set, reset, false)));
  }

  /** Makes the partition's first replica its leader. Fails when that replica is not in sync. */
  public CompletionStage<Done> electPreferredLeader(String topic, int partition) {
    return pool.deliver(change(topic, new ElectLeader(topic, partition, false)));
  }

  /**
   * If the partition has no leader, elects the live replica with the longest log. <b>Acknowledged
   * records can be lost.</b>
   */
  public CompletionStage<Done> electUncleanLeader(String topic, int partition) {
    return pool.deliver(change(topic, new ElectLeader(topic, partition, true)));
  }

  /** All registered brokers, sorted by ID. */
  public CompletionStage<List<BrokerDescription>> describeBrokers() {
    return pool.deliver(
        metadata
            .lookUp(null)
            .thenApply(
                cluster ->
                    cluster.brokers().keySet().stream()
                        .sorted()
                        .<BrokerDescription>map(
                            id ->
                                new Results.Broker(
                                    id,
                                    requireNonNull(cluster.brokers().get(id)),
                                    !cluster.unfenced().contains(id)))
                        .toList()));
  }

  /**
   * Starts to move a broker's replicas and its vote to other brokers. It gets no new ones, also
   * after a restart. Fails when too few brokers would be left for a partition's replicas.
   */
  public CompletionStage<Done> drainBroker(int brokerId) {
    return pool.deliver(change(null, new DrainBroker(brokerId)));
  }

  /** Undoes {@link #drainBroker}: the broker gets its share of replicas again. */
  public CompletionStage<Done> activateBroker(int brokerId) {
    return pool.deliver(change(null, new ControllerRequest.ActivateBroker(brokerId)));
  }

  /** The controller starts no moves of replicas until {@link #resumeMoves}. Running ones finish. */
  public CompletionStage<Done> pauseMoves() {
    return pool.deliver(change(null, ControllerRequest.AlterSettings.pauseMoves(true)));
  }

  /** Undoes {@link #pauseMoves}. */
  public CompletionStage<Done> resumeMoves() {
    return pool.deliver(change(null, ControllerRequest.AlterSettings.pauseMoves(false)));
  }

  /**
   * Lets the controller balance a topic again. It does not move partitions for balance whose
   * replicas were chosen by hand, for example with {@link #reassignPartition}.
   */
  public CompletionStage<Done> unpinTopic(String topic) {
    return pool.deliver(change(topic, new ControllerRequest.UnpinTopic(topic)));
  }

  /** Forgets a broker that has stopped, and has no replicas. */
  public CompletionStage<Done> unregisterBroker(int brokerId) {
    return pool.deliver(change(null, new UnregisterBroker(brokerId)));
  }

  /**
   * Raises the cluster's feature level to the highest one that all nodes support, and returns it.
   * <b>This cannot be undone</b>: versions without that level no longer start. Fails while a node
   * is down, or still runs an older version. At the highest level already, it changes nothing.
   */
  public CompletionStage<Integer> raiseFeatureLevel() {
    return pool.deliver(
        metadata
            .require(null, new ControllerRequest.RaiseLevel())
            .thenApply(answer -> ((ControllerResponse.LevelRaised) answer).level()));
  }

  /** The leader and the voters of the controller quorum, and how far each has replicated. */
  public CompletionStage<QuorumInfo> describeQuorum() {
    return pool.deliver(
        metadata
            .require(null, new DescribeQuorum())
            .thenApply(found -> Results.quorum(((QuorumDescribed) found).quorum())));
  }

  private CompletionStage<Done> change(@Nullable String topic, ControllerRequest request) {
    return metadata.require(topic, request).thenApply(done -> Done.getInstance());
  }

  /** All groups with members or offsets. Fails with {@link GroupException}. */
  public CompletionStage<SortedMap<String, GroupState>> listGroups() {
    return pool.deliver(groups.list());
  }

  /**
   * Deletes a group's offsets. Fails with {@link GroupException} when it has members, belongs to an
   * outbox, or does not exist.
   */
  public CompletionStage<Done> deleteGroup(String groupId) {
    return pool.deliver(groups.delete(groupId));
  }

  /**
   * Deletes a group's offsets in one topic. Fails with {@link GroupException} while members read
   * that topic.
   */
  public CompletionStage<Done> deleteGroupOffsets(String groupId, String topic) {
    return pool.deliver(
        describeTopic(topic).thenCompose(found -> groups.deleteOffsets(groupId, found)));
  }

  /**
   * The members, the progress and the lag of a consumer group. A group that never committed has no
   * partitions. Fails with {@link GroupException} when the group's coordinator does not answer, and
   * with {@link ReadException} when the leader of one of its partitions does not.
   */
  public CompletionStage<GroupDescription> describeGroup(String groupId) {
    return pool.deliver(groups.describe(groupId));
  }

  /**
   * Sets the offsets from which a group continues, for example to process records again. Stop all
   * members of the group first: a group with members is refused. {@link PartitionReader} looks up
   * offsets by time.
   *
   * <p>Fails with {@link GroupException} when the group has members or its coordinator does not
   * answer, and with {@link TopicException} when a partition does not exist. Then no offset is
   * changed.
   *
   * @param offsets the next record to read in each partition, from 0; the group's other partitions
   *     keep their offsets
   */
  public CompletionStage<Done> setGroupOffsets(String groupId, Map<TopicPartition, Long> offsets) {
    return pool.deliver(groups.setOffsets(groupId, offsets));
  }

  /**
   * Deletes a partition's records below an offset (KIP-107). When the stage completes, the leader's
   * log starts there. The followers do the same soon after. Disk space is freed in whole segments.
   * Fails with {@link OffsetOutOfRangeException} when the offset is above the high watermark.
   *
   * @param offset the first record that stays; −1 deletes all committed records
   * @return the first offset of the leader's log, which may be higher than the one asked for
   */
  public CompletionStage<Long> deleteRecords(String topic, int partition, long offset) {
    return pool.deliver(
        readers
            .ofLeader(topic, partition)
            .thenCompose(
                leader ->
                    leader.deleteBefore(offset).whenComplete((start, failure) -> leader.stop())));
  }

  /**
   * Runs a pass of compaction on each replica of a topic now, and completes when all have ended. A
   * pass covers the records that were committed before this call, up to the first open transaction.
   * It respects {@code min.compaction.lag.ms} and {@code delete.retention.ms}.
   *
   * <p>A replica is skipped when its broker is down, or when it is not ready within {@code
   * tidemark.client.api-timeout}. Fails with {@link TopicException} when the topic is not compacted
   * or a pass fails, and with {@link ReadException} when a partition has no leader.
   */
  public CompletionStage<CompactionResult> compact(String topic) {
    return pool.deliver(
        describeTopicConfigs(topic)
            .thenCompose(
                configs -> {
                  String policy = configs.getOrDefault("cleanup-policy", "delete");
                  if (!policy.contains("compact")) {
                    throw new TopicException(
                        ErrorCode.INVALID_CONFIG,
                        topic,
                        "its cleanup-policy is '%s'; set it to 'compact' first".formatted(policy));
                  }
                  return describeTopic(topic);
                })
            .thenCompose(found -> compaction.compact(topic, found)));
  }

  /**
   * Moves a partition to other brokers while it is in use. Completes when the move has begun: the
   * new replicas copy the log, then the old ones are removed, see {@link PartitionDescription}.
   * Fails with {@link TopicException}.
   *
   * @param brokers the preferred leader first; null cancels a move. It replaces a move under way
   */
  public CompletionStage<Done> reassignPartition(
      String topic, int partition, @Nullable List<Integer> brokers) {
    return pool.deliver(change(topic, new AlterPartitionReassignment(topic, partition, brokers)));
  }

  /**
   * Adds a voter to the controller quorum. Waits up to 30 s until the broker has replicated the
   * quorum's log, and completes when the change is committed. Use an odd number of voters. Fails
   * with {@link VoterException}.
   */
  public CompletionStage<Done> addVoter(int brokerId) {
    return pool.deliver(changeVoters(new AddVoter(brokerId), brokerId));
  }

  /**
   * Removes a voter. If it is the active controller, another voter takes over. Fails with {@link
   * VoterException}.
   */
  public CompletionStage<Done> removeVoter(int brokerId) {
    return pool.deliver(changeVoters(new RemoveVoter(brokerId), brokerId));
  }

  /** Sends the request to one broker only, because a completed change cannot be repeated. */
  private CompletionStage<Done> changeVoters(ControllerRequest change, int brokerId) {

    CompletionStage<ControllerAnswered> answer =
        metadata
            .lookUp(null)
            .thenCompose(
                cluster ->
                    nodes.ask(
                        cluster
                            .brokers()
                            .getOrDefault(cluster.controllerId(), nodes.bootstrap().get(0)),
                        ControllerAnswered.class,
                        replyTo -> new AskController(0, change, replyTo),
                        VOTERS));
    return RequestRetrier.orFail(
            answer,
            silence ->
                new VoterException(
                    ErrorCode.REQUEST_TIMED_OUT,
                    brokerId,
                    silence.getMessage() + "; the voters may or may not have been changed"))
        .thenCompose(
            answered -> {
              if (answered.response() instanceof ControllerResponse.Done) {
                return CompletableFuture.completedFuture(Done.getInstance());
              }
              String reason =
                  answered.response() instanceof ControllerResponse.Failed failed
                      ? failed.message()
                      : "unexpected answer " + answered.response();
              return CompletableFuture.failedFuture(
                  new VoterException(answered.response().error(), brokerId, reason));
            });
  }

  /**
   * The state of one replica. Fails with {@link TopicException}, also when its broker does not
   * answer within a few seconds.
   */
  public CompletionStage<ReplicaDescription> describeReplica(
      TopicDescription topic, int partition, int broker) {
    String address = topic.brokers().get(broker);
    if (partition < 0 || address == null) {
      ErrorCode error = ErrorCode.UNKNOWN_TOPIC_OR_PARTITION;
      String reason = "partition %s or broker %s does not exist".formatted(partition, broker);
      return CompletableFuture.failedFuture(new TopicException(error, topic.topic(), reason));
    }
    PartitionId id = new PartitionId(topic.topicId(), partition);
    return pool.deliver(
        RequestRetrier.orFail(
                nodes.ask(
                    address,
                    ReplicaMessage.Described.class,
                    replyTo -> new BrokerMessage.DescribeReplica(id, replyTo),
                    RequestRetrier.least(DESCRIBE, apiTimeout)),
                silence ->
                    new TopicException(
                        ErrorCode.REQUEST_TIMED_OUT,
                        topic.topic(),
                        "broker %s did not describe its replica of partition %s: %s"
                            .formatted(broker, partition, silence.getMessage())))
            .thenApply(Results::replica));
  }
}
