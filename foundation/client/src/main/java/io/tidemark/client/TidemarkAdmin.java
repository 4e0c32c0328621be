package io.tidemark.client;

import akka.Done;
import io.tidemark.client.internal.transport.ClusterNodes;
import io.tidemark.client.internal.transport.RequestRetrier;
import io.tidemark.common.ErrorCode;
import io.tidemark.common.GroupState;
import io.tidemark.common.PartitionDescription;
import io.tidemark.common.QuorumInfo;
import io.tidemark.internal.dispatch.ElasticThreadPool;
import io.tidemark.internal.dispatch.FailureCauses;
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
import io.tidemark.internal.protocol.replica.DeleteRecordsRequest;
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
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/**
 * Administers a cluster's topics, consumer groups, replicas and controller quorum. This class is
 * thread-safe.
 *
 * <pre>{@code
 * TidemarkAdmin admin = client.admin();
 * CompletionStage<Long> lag = admin.describeGroup("billing").thenApply(GroupDescription::lag);
 * }</pre>
 *
 * <p>Unless a method names another exception, its stage fails with {@link TopicException} if the
 * request is rejected or gets no response within {@code tidemark.client.api-timeout}. After a
 * timeout, a change may or may not have been made, and the controller may still accept it for one
 * minute. A change of the metadata that has succeeded never takes effect again. Once a change's
 * stage has completed, this client's descriptions show the change. Other clients may see it a
 * moment later.
 */
public final class TidemarkAdmin {
  private static final Duration VOTER_CHANGE_TIMEOUT = Duration.ofSeconds(35);
  private static final Duration DESCRIBE_REPLICA_TIMEOUT = Duration.ofSeconds(3);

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

  /** Returns the API for access control lists. */
  public AclAdmin acls() {
    return new AclAdmin(metadata, pool);
  }

  /** Returns the API for taking, verifying and restoring backups. */
  public BackupAdmin backups() {
    return new BackupAdmin(metadata, pool);
  }

  /** Returns the ID of every topic by name, including internal topics. */
  public CompletionStage<SortedMap<String, UUID>> listTopics() {
    return pool.deliver(metadata.listTopics());
  }

  /**
   * Creates a topic and returns its ID. Fails if the topic already exists, or if its name, replicas
   * or settings are invalid.
   */
  public CompletionStage<UUID> createTopic(NewTopic topic) {
    CreateTopic request = topic.toRequest(/* validateOnly= */ false);
    return pool.deliver(
        sendTopicChange(topic.name(), request).thenApply(done -> request.topicId()));
  }

  /** Fails as {@link #createTopic} would, but creates nothing. */
  public CompletionStage<Done> validateTopic(NewTopic topic) {
    return pool.deliver(sendChange(topic.name(), topic.toRequest(/* validateOnly= */ true)));
  }

  /**
   * Returns a topic's partitions with their leaders and replicas. Fails with {@link
   * ErrorCode#UNKNOWN_TOPIC_OR_PARTITION} if the topic does not exist.
   */
  public CompletionStage<TopicDescription> describeTopic(String topic) {
    return pool.deliver(metadata.describeTopic(topic));
  }

  /**
   * Deletes a topic and frees its disk space. A later topic of the same name inherits neither
   * records nor committed offsets. Fails if the topic does not exist.
   *
   * <p>If backups are enabled, a backup is taken first. The deletion fails if that backup does not
   * complete, unless the topic's {@code retention-bytes} is 0.
   */
  public CompletionStage<Done> deleteTopic(String topic) {
    return pool.deliver(
        describeTopic(topic)
            .thenCompose(
                described -> sendDeletion(described, new DeleteTopic(topic, described.topicId()))));
  }

  /**
   * Deletes all state machines of a type, including their events and timers. This requires the
   * {@code DELETE} permission on the type's topic. If the type is started again, it is empty, and
   * its revisions continue above all earlier revisions.
   *
   * <p>Fails as long as any registered node has started the type, even if that node is down. First
   * deploy a release without the type. The type that implements locks cannot be removed.
   *
   * @param type the type's name, or {@code map.NAME} for a replicated map
   */
  public CompletionStage<Done> removeMachineType(String type) {
    return pool.deliver(
        describeTopic(TopicName.MACHINES + type)
            .thenCompose(
                topic ->
                    sendDeletion(
                        topic, new ControllerRequest.RemoveMachineType(type, topic.topicId()))));
  }

  /**
   * Adds partitions to a topic. This changes which partition a key maps to, but does not move
   * existing records. If a producer rejects a record because it has not learned of a new partition
   * yet, send the record again.
   *
   * <p>Fails with {@link ErrorCode#INVALID_PARTITIONS} if the topic is compacted and has records,
   * because no tombstone would reach a key's old value. Copy such a topic to a new one instead.
   *
   * @param total the number of partitions after the change
   * @param assignment the broker IDs for each new partition, or an empty list to let the controller
   *     choose
   */
  public CompletionStage<Done> createPartitions(
      String topic, int total, List<List<Integer>> assignment) {
    return pool.deliver(
        sendTopicChange(topic, new CreatePartitions(topic, total, assignment, false)));
  }

  /**
   * Returns a topic's settings by name, including the defaults that applied when it was created.
   */
  public CompletionStage<Map<String, String>> describeTopicConfigs(String topic) {
    return pool.deliver(
        metadata
            .sendOrFail(topic, new DescribeTopicConfigs(topic))
            .thenApply(described -> ((TopicConfigs) described).configs()));
  }

  /**
   * Changes a topic's settings while it is in use. Settings that are not mentioned keep their
   * values. Compaction cannot be enabled for a topic that has records and got more partitions after
   * its creation.
   *
   * @param set the new values, by setting name
   * @param reset the names of the settings that return to their defaults
   */
  public CompletionStage<Done> alterTopicConfigs(
      String topic, Map<String, String> set, List<String> reset) {
    return pool.deliver(
        sendChange(topic, new AlterTopicConfigs(topic, set, reset, false))
            .thenApply(
                done -> {
                  nodes.metadata().recordSettingsChange(topic);
                  return done;
                }));
  }

  /** Makes the partition's first replica its leader. Fails when that replica is not in sync. */
  public CompletionStage<Done> electPreferredLeader(String topic, int partition) {
    return pool.deliver(sendChange(topic, new ElectLeader(topic, partition, false)));
  }

  /**
   * If the partition has no leader, elects the live replica with the longest log. <b>Acknowledged
   * records can be lost.</b>
   */
  public CompletionStage<Done> electUncleanLeader(String topic, int partition) {
    return pool.deliver(sendChange(topic, new ElectLeader(topic, partition, true)));
  }

  /** Returns all registered brokers, including unavailable brokers, sorted by ID. */
  public CompletionStage<List<BrokerDescription>> describeBrokers() {
    return pool.deliver(
        metadata
            .fetchMetadata(null)
            .thenApply(
                cluster ->
                    cluster.brokers().entrySet().stream()
                        .sorted(Map.Entry.comparingByKey())
                        .<BrokerDescription>map(
                            broker ->
                                new Results.Broker(
                                    broker.getKey(),
                                    broker.getValue(),
                                    !cluster.unfenced().contains(broker.getKey())))
                        .toList()));
  }

  /**
   * Starts moving a broker's replicas and its vote in the controller quorum to other brokers,
   * without waiting for the moves to finish. The broker receives no new replicas, even after a
   * restart. Fails if too few brokers would remain for a partition's replicas.
   */
  public CompletionStage<Done> drainBroker(int brokerId) {
    return pool.deliver(sendChange(null, new DrainBroker(brokerId)));
  }

  /** Undoes {@link #drainBroker}: the broker gets its share of replicas again. */
  public CompletionStage<Done> activateBroker(int brokerId) {
    return pool.deliver(sendChange(null, new ControllerRequest.ActivateBroker(brokerId)));
  }

  /**
   * Prevents the controller from starting replica moves until {@link #resumeMoves} is called. Moves
   * that are in progress continue.
   */
  public CompletionStage<Done> pauseMoves() {
    return pool.deliver(sendChange(null, ControllerRequest.AlterSettings.pauseMoves(true)));
  }

  /** Undoes {@link #pauseMoves}. */
  public CompletionStage<Done> resumeMoves() {
    return pool.deliver(sendChange(null, ControllerRequest.AlterSettings.pauseMoves(false)));
  }

  /**
   * Includes a topic in automatic balancing again. Partitions are excluded from balancing when
   * their replicas are chosen manually, for example with {@link #reassignPartition}.
   */
  public CompletionStage<Done> unpinTopic(String topic) {
    return pool.deliver(sendChange(topic, new ControllerRequest.UnpinTopic(topic)));
  }

  /**
   * Removes a broker from the cluster's metadata. The broker must have stopped and must have no
   * replicas, so call {@link #drainBroker} first. Removing a broker that is not registered
   * succeeds.
   */
  public CompletionStage<Done> unregisterBroker(int brokerId) {
    return pool.deliver(sendChange(null, new UnregisterBroker(brokerId)));
  }

  /**
   * Raises the cluster's feature level to the highest one that all nodes support, and returns it.
   * <b>This cannot be undone</b>: versions without that level no longer start. Fails while a node
   * is down, or still runs an older version. At the highest level already, it changes nothing.
   */
  public CompletionStage<Integer> raiseFeatureLevel() {
    return pool.deliver(
        metadata
            .sendOrFail(null, new ControllerRequest.RaiseLevel())
            .thenApply(response -> ((ControllerResponse.LevelRaised) response).level()));
  }

  /**
   * Returns the leader, voters and observers of the controller quorum, with their replication
   * progress.
   */
  public CompletionStage<QuorumInfo> describeQuorum() {
    return pool.deliver(
        metadata
            .sendOrFail(null, new DescribeQuorum())
            .thenApply(described -> Results.toQuorumInfo(((QuorumDescribed) described).quorum())));
  }

  private CompletionStage<Done> sendDeletion(TopicDescription topic, ControllerRequest request) {
    return sendTopicChange(topic.topic(), request)
        .thenApply(
            done -> {
              nodes.metadata().recordDeletion(topic.topicId());
              return done;
            });
  }

  /** Sends a change that affects how the client's producers partition their records. */
  private CompletionStage<Done> sendTopicChange(String topic, ControllerRequest request) {
    return sendChange(topic, request)
        .thenApply(
            done -> {
              nodes.metadata().recordTopicChange(topic);
              return done;
            });
  }

  private CompletionStage<Done> sendChange(@Nullable String topic, ControllerRequest request) {
    return metadata.sendOrFail(topic, request).thenApply(done -> Done.getInstance());
  }

  /**
   * Returns the state of every consumer group that has members or committed offsets, by group ID.
   * Fails with {@link GroupException} if a coordinator does not respond.
   */
  public CompletionStage<SortedMap<String, GroupState>> listGroups() {
    return pool.deliver(groups.list());
  }

  /**
   * Deletes a group's offsets. Fails with {@link GroupException} when it has members or does not
   * exist.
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
        describeTopic(topic).thenCompose(described -> groups.deleteOffsets(groupId, described)));
  }

  /**
   * Returns a consumer group's members, committed offsets and lag. An unknown group is described as
   * empty. Fails with {@link GroupException} if the group's coordinator does not respond, and with
   * {@link ReadException} if a partition's leader does not respond.
   */
  public CompletionStage<GroupDescription> describeGroup(String groupId) {
    return pool.deliver(groups.describe(groupId));
  }

  /**
   * Sets the offsets from which a group continues, for example to process records again. Stop all
   * members of the group first: a group with members is rejected. {@link PartitionReader} looks up
   * offsets by time.
   *
   * <p>Fails with {@link GroupException} when the group has members or its coordinator does not
   * respond, and with {@link TopicException} when a partition does not exist. Then no offset is
   * changed.
   *
   * @param offsets the next record to read in each partition, from 0; the group's other partitions
   *     keep their offsets
   */
  public CompletionStage<Done> setGroupOffsets(String groupId, Map<TopicPartition, Long> offsets) {
    return pool.deliver(groups.setOffsets(groupId, offsets));
  }

  /**
   * Lets a group continue whose consumers fail because their position is no longer in the log. An
   * offset whose records were deleted moves to the oldest remaining record, so the group never gets
   * the records in between. An offset whose records were replaced moves to the first new record. An
   * offset that fits nowhere in the log, such as one from another cluster, moves to the oldest
   * record. All other offsets stay as they are.
   *
   * <p>The offsets can change only while the group has no members. Consumers that fail and restart
   * with a backoff need not be stopped, because this call tries for at least ten seconds before it
   * fails with {@link GroupException}.
   *
   * @return the new offset of each partition whose position was lost
   */
  public CompletionStage<SortedMap<TopicPartition, Long>> acceptLostPositions(String groupId) {
    return pool.deliver(groups.acceptLostPositions(groupId));
  }

  /**
   * Deletes a partition's records below an offset (KIP-107). When the stage completes, the leader's
   * log starts there. The followers do the same soon after. Disk space is freed in whole segments.
   * Fails with {@link OffsetOutOfRangeException} when the offset is above the high watermark, and
   * with {@link ReadException} when the partition does not exist, its leader does not respond, or
   * it has too few in-sync replicas to confirm the deletion.
   *
   * @param offset the first record that stays; −1 deletes all committed records
   * @return the first offset of the leader's log, which may be higher than the one asked for
   */
  public CompletionStage<Long> deleteRecords(String topic, int partition, long offset) {
    return pool.deliver(
        requirePartition(topic, partition)
            .thenCompose(exists -> readers.openLeaderReader(topic, partition))
            .thenCompose(
                leader ->
                    resolveEnd(leader, offset)
                        .thenCompose(leader::deleteBefore)
                        .whenComplete((start, failure) -> leader.stop())));
  }

  /** Fails at once for a missing partition, whereas a reader would wait for it to be created. */
  private CompletionStage<Boolean> requirePartition(String topic, int partition) {
    return (topic == null
            ? CompletableFuture.completedFuture(false)
            : metadata.hasPartition(topic, partition))
        .handle(
            (exists, failure) -> {
              if (FailureCauses.unwrap(failure) instanceof TopicException lookup) {
                throw new ReadException(
                    lookup.error(),
                    topic,
                    partition,
                    "its lookup failed with " + lookup.getMessage());
              } else if (failure != null) {
                throw new CompletionException(FailureCauses.unwrap(failure));
              } else if (!exists) {
                throw new ReadException(
                    ErrorCode.UNKNOWN_TOPIC_OR_PARTITION,
                    topic,
                    partition,
                    "this partition does not exist; check the topic's name and the number");
              }
              return true;
            });
  }

  /**
   * Replaces "all committed records" with an offset, so that a late copy of the request cannot
   * delete records that were written after the call.
   */
  private static CompletionStage<Long> resolveEnd(PartitionReader leader, long offset) {
    return offset == DeleteRecordsRequest.HIGH_WATERMARK
        ? leader.latest()
        : CompletableFuture.completedFuture(offset);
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
            .thenCompose(described -> compaction.compact(topic, described)));
  }

  /**
   * Moves a partition to other brokers while it is in use, replacing any reassignment in progress.
   * The stage completes when the move has begun. The new replicas then copy the log before the old
   * replicas are removed, which you can follow in {@link PartitionDescription}.
   *
   * <p>A cancellation is a move back to the original replicas. A new replica that already has all
   * records therefore stays until the original replicas are in sync.
   *
   * @param brokers the target broker IDs with the preferred leader first, or null to cancel the
   *     current reassignment
   */
  public CompletionStage<Done> reassignPartition(
      String topic, int partition, @Nullable List<Integer> brokers) {
    return pool.deliver(
        sendChange(topic, new AlterPartitionReassignment(topic, partition, brokers)));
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

  /** Sends a request to add or remove a voter to one broker, which repeats it for 30 seconds. */
  private CompletionStage<Done> changeVoters(ControllerRequest change, int brokerId) {

    CompletionStage<ControllerAnswered> response =
        metadata
            .fetchMetadata(null)
            .exceptionallyCompose(
                failure -> CompletableFuture.failedFuture(toVoterException(failure, brokerId)))
            .thenCompose(
                cluster ->
                    sendVoterChange(
                        cluster
                            .brokers()
                            .getOrDefault(cluster.controllerId(), nodes.bootstrap().get(0)),
                        change));
    return RequestRetrier.mapNoResponse(
            response,
            noResponse ->
                new VoterException(
                    noResponse.timedOutOrClosed(),
                    brokerId,
                    noResponse.getMessage() + "; the voters may or may not have been changed"))
        .thenCompose(
            reply -> {
              if (reply.response() instanceof ControllerResponse.Done) {
                return CompletableFuture.completedFuture(Done.getInstance());
              }
              String reason =
                  reply.response() instanceof ControllerResponse.Failed failed
                      ? failed.message()
                      : "unexpected answer " + reply.response();
              return CompletableFuture.failedFuture(
                  new VoterException(reply.response().error(), brokerId, reason));
            });
  }

  private CompletionStage<ControllerAnswered> sendVoterChange(
      String address, ControllerRequest change) {
    long startNanos = System.nanoTime();
    return new ControllerCall(change)
        .attempt(
            (request, timeout) ->
                nodes.ask(
                    address,
                    ControllerAnswered.class,
                    replyTo -> new AskController(0, request, replyTo),
                    timeout),
            () -> VOTER_CHANGE_TIMEOUT.minusNanos(System.nanoTime() - startNanos));
  }

  /**
   * Converts the {@link TopicException} of a failed controller lookup to the {@link VoterException}
   * that callers of a voter change expect. Other failures are returned unchanged.
   */
  private static Throwable toVoterException(Throwable failure, int brokerId) {
    if (FailureCauses.unwrap(failure) instanceof TopicException lookup) {
      return new VoterException(
          lookup.error(),
          brokerId,
          "the change was not sent, because looking up the controller failed with "
              + lookup.getMessage());
    }
    return failure;
  }

  /**
   * Asks a broker for the state of its replica of a partition. Fails if the given description lists
   * no such replica, or if the broker does not respond within 3 seconds.
   *
   * @param topic the result of {@link #describeTopic}, which supplies the broker's address
   */
  public CompletionStage<ReplicaDescription> describeReplica(
      TopicDescription topic, int partition, int broker) {
    String address = topic.brokers().get(broker);
    if (partition < 0 || partition >= topic.partitions().size() || address == null) {
      ErrorCode error = ErrorCode.UNKNOWN_TOPIC_OR_PARTITION;
      String reason = "partition %s or broker %s does not exist".formatted(partition, broker);
      return CompletableFuture.failedFuture(new TopicException(error, topic.topic(), reason));
    }
    // Otherwise the request could time out, as if the broker were unreachable.
    List<Integer> replicas = topic.partitions().get(partition).replicas();
    if (!replicas.contains(broker)) {
      String reason =
          "broker %s has no replica of partition %s; ask one of the brokers %s"
              .formatted(broker, partition, replicas);
      return CompletableFuture.failedFuture(
          new TopicException(ErrorCode.UNKNOWN_TOPIC_OR_PARTITION, topic.topic(), reason));
    }
    PartitionId id = new PartitionId(topic.topicId(), partition);
    return pool.deliver(
        RequestRetrier.mapNoResponse(
                nodes.ask(
                    address,
                    ReplicaMessage.Described.class,
                    replyTo -> new BrokerMessage.DescribeReplica(id, replyTo),
                    RequestRetrier.min(DESCRIBE_REPLICA_TIMEOUT, apiTimeout)),
                noResponse ->
                    new TopicException(
                        noResponse.timedOutOrClosed(),
                        topic.topic(),
                        "broker %s did not describe its replica of partition %s: %s"
                            .formatted(broker, partition, noResponse.getMessage())))
            .thenApply(Results::toReplicaDescription));
  }
}
