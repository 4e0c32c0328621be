package io.tidemark.client;

import static java.util.Objects.requireNonNull;

import akka.Done;
import akka.actor.typed.ActorSystem;
import akka.pattern.Patterns;
import akka.stream.javadsl.Sink;
import akka.stream.javadsl.Source;
import io.tidemark.client.internal.transport.TopicLookupThrottle;
import io.tidemark.common.ErrorCode;
import io.tidemark.common.GroupState;
import io.tidemark.internal.dispatch.FailureCauses;
import io.tidemark.internal.dispatch.ForeignStages;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.TopicName;
import io.tidemark.internal.protocol.group.CommittedOffset;
import io.tidemark.internal.protocol.group.GroupRequest.DeleteGroup;
import io.tidemark.internal.protocol.group.GroupRequest.DeleteOffsets;
import io.tidemark.internal.protocol.group.GroupRequest.DescribeGroup;
import io.tidemark.internal.protocol.group.GroupRequest.ListGroups;
import io.tidemark.internal.protocol.group.GroupResponse.GroupDescribed;
import io.tidemark.internal.protocol.group.GroupResponse.GroupsListed;
import io.tidemark.internal.protocol.group.GroupResponse.ListedMember;
import io.tidemark.internal.protocol.group.PartitionLag;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.IntStream;

/**
 * Implements the consumer group operations of {@link TidemarkAdmin}, such as describing a group's
 * lag and setting its offsets. It translates between the topic names of the API and the topic IDs
 * that group coordinators use.
 */
final class GroupAdmin {
  /** The maximum number of concurrent lookups of topics. */
  private static final int PARALLELISM = 16;

  /** The number of concurrent checks of positions. A check at the log's end takes 500 ms. */
  private static final int CHECK_PARALLELISM = 128;

  /** How often, and at which interval, a commit is tried while a failing group has members. */
  private static final int COMMIT_ATTEMPTS = 20;

  private static final Duration COMMIT_BACKOFF = Duration.ofMillis(500);

  /** The description of a group that its coordinator does not know. */
  private static final GroupDescribed UNKNOWN_GROUP =
      new GroupDescribed(
          ErrorCode.NONE,
          GroupState.EMPTY,
          /* protocolType= */ "",
          /* protocol= */ "",
          /* members= */ List.of(),
          /* classicMembers= */ List.of(),
          /* consumers= */ List.of(),
          /* consumerEpoch= */ 0,
          /* topicIds= */ List.of());

  private final ActorSystem<?> system;
  private final MetadataClient metadata;
  private final PartitionReaderFactory readers;
  private final GroupCoordinatorClient coordinators;

  GroupAdmin(
      ActorSystem<?> system,
      MetadataClient metadata,
      PartitionReaderFactory readers,
      GroupCoordinatorClient coordinators) {
    this.system = system;
    this.metadata = metadata;
    this.readers = readers;
    this.coordinators = coordinators;
  }

  CompletionStage<SortedMap<String, GroupState>> list() {
    return metadata
        .fetchMetadata(TopicName.GROUPS)
        .thenCompose(
            topic -> {
              CompletionStage<SortedMap<String, GroupState>> all =
                  CompletableFuture.completedFuture(new TreeMap<>());
              for (int i = 0; i < topic.partitions().size(); i++) {
                ListGroups first = new ListGroups(i, "");
                all = all.thenCompose(groupStates -> listRemaining(first, groupStates));
              }
              return all;
            });
  }

  /**
   * Fetches the groups of one coordinator partition page by page, and adds them to those fetched so
   * far.
   */
  private CompletionStage<SortedMap<String, GroupState>> listRemaining(
      ListGroups request, SortedMap<String, GroupState> groupStates) {
    return coordinators
        .send(request, GroupsListed.class)
        .thenCompose(
            page -> {
              page.groups().forEach(it -> groupStates.put(it.id(), it.state()));
              if (!page.more()) {
                return CompletableFuture.completedFuture(groupStates);
              }
              String lastGroupId = page.groups().get(page.groups().size() - 1).id();
              return listRemaining(new ListGroups(request.partition(), lastGroupId), groupStates);
            });
  }

  CompletionStage<GroupDescription> describe(String groupId) {
    return coordinators
        .fetchCommittedOffsets(groupId)
        .thenCompose(
            offsets ->
                describeMembership(groupId)
                    .thenCompose(
                        group ->
                            topicNames()
                                .thenCompose(names -> describe(groupId, group, offsets, names))));
  }

  private CompletionStage<GroupDescription> describe(
      String groupId,
      GroupDescribed group,
      List<CommittedOffset> offsets,
      Map<UUID, String> topicNames) {
    return fetchProgress(offsets, topicNames)
        .thenCompose(
            committed ->
                findUncommitted(group, offsets, topicNames)
                    .thenCompose(partitions -> fetchProgress(partitions, topicNames))
                    .thenApply(
                        uncommitted ->
                            new Results.Group(
                                groupId,
                                committed,
                                uncommitted,
                                group.state(),
                                membersOf(group, topicNames))));
  }

  /** Returns a placeholder for each partition that the group reads, but has no offset for. */
  private CompletionStage<List<CommittedOffset>> findUncommitted(
      GroupDescribed group, List<CommittedOffset> offsets, Map<UUID, String> topicNames) {
    return Source.from(group.topicIds())
        .filter(topicNames::containsKey)
        .mapAsync(PARALLELISM, id -> metadata.describeTopic(requireNonNull(topicNames.get(id))))
        .mapConcat(GroupAdmin::partitionIdsOf)
        .runWith(ForeignStages.detachSink(Sink.seq()), system)
        .thenApply(
            subscribed -> {
              Set<PartitionId> partitions = new HashSet<>(subscribed);
              group.members().forEach(it -> partitions.addAll(it.partitions()));
              offsets.forEach(it -> partitions.remove(it.partition()));
              return partitions.stream()
                  .map(it -> new CommittedOffset(it, PartitionLag.NO_COMMIT, -1))
                  .toList();
            });
  }

  /**
   * Fetches a group's state and members from its coordinator. An unknown group is described as
   * empty.
   */
  private CompletionStage<GroupDescribed> describeMembership(String groupId) {
    return coordinators
        .send(new DescribeGroup(groupId), GroupDescribed.class)
        .exceptionallyCompose(
            thrown -> {
              if (FailureCauses.unwrap(thrown) instanceof GroupException cause
                  && cause.error() == ErrorCode.GROUP_ID_NOT_FOUND) {
                return CompletableFuture.completedFuture(UNKNOWN_GROUP);
              }
              return CompletableFuture.failedFuture(thrown);
            });
  }

  /** Returns each member's partitions by member ID, omitting the topics whose names are unknown. */
  private static Map<String, List<TopicPartition>> membersOf(
      GroupDescribed group, Map<UUID, String> topicNames) {
    Map<String, List<TopicPartition>> members = new TreeMap<>();
    for (ListedMember member : group.members()) {
      members.put(
          member.id(),
          member.partitions().stream()
              .filter(it -> topicNames.containsKey(it.topicId()))
              .map(it -> toTopicPartition(it, topicNames))
              .sorted(TopicPartition.ORDER)
              .toList());
    }
    return Collections.unmodifiableMap(members);
  }

  private static TopicPartition toTopicPartition(PartitionId id, Map<UUID, String> topicNames) {
    return new TopicPartition(
        requireNonNull(topicNames.get(id.topicId()), "callers omit unknown topics"),
        id.partition());
  }

  private CompletionStage<SortedMap<TopicPartition, GroupDescription.Progress>> fetchProgress(
      List<CommittedOffset> offsets, Map<UUID, String> topicNames) {
    SortedMap<TopicPartition, GroupDescription.Progress> progressByPartition =
        new TreeMap<>(TopicPartition.ORDER);
    return ForeignStages.detach(
            Source.from(offsets)
                .filter(it -> topicNames.containsKey(it.partition().topicId()))
                .mapAsync(
                    TopicLookupThrottle.CONCURRENT_READERS,
                    it -> fetchProgress(toTopicPartition(it.partition(), topicNames), it.offset()))
                .runForeach(it -> progressByPartition.put(it.getKey(), it.getValue()), system))
        .thenApply(done -> Collections.unmodifiableSortedMap(progressByPartition));
  }

  private CompletionStage<Map.Entry<TopicPartition, GroupDescription.Progress>> fetchProgress(
      TopicPartition partition, long committedOffset) {
    return readers
        .openLeaderReader(partition.topic(), partition.partition())
        .thenCompose(
            reader ->
                fetchProgress(reader, committedOffset)
                    .whenComplete((found, failure) -> reader.stop()))
        .thenApply(progress -> Map.entry(partition, progress));
  }

  /** Looks up a partition's offsets, and computes the group's lag. */
  private static CompletionStage<GroupDescription.Progress> fetchProgress(
      PartitionReader reader, long committedOffset) {
    return reader
        .earliest()
        .thenCompose(
            start ->
                reader.latest().thenApply(end -> new PartitionLag(committedOffset, start, end)))
        .thenCompose(
            lag ->
                reader
                    .mayContainRecord(lag.firstUnreadOffset(), lag.highWatermark())
                    // The caller may be allowed to describe the topic, but not to read it.
                    .exceptionally(failure -> true)
                    .thenApply(
                        mayHaveRecords ->
                            new Results.GroupProgress(
                                committedOffset,
                                lag.highWatermark(),
                                lag.lag(mayHaveRecords),
                                lag.isBeyondEnd() || lag.isBelowStart())));
  }

  CompletionStage<Done> setOffsets(String groupId, Map<TopicPartition, Long> offsets) {
    Map<TopicPartition, Long> requestedOffsets = Map.copyOf(offsets);
    List<String> topics =
        requestedOffsets.keySet().stream().map(TopicPartition::topic).distinct().toList();
    return Source.from(topics)
        .mapAsync(PARALLELISM, metadata::describeTopic)
        .runWith(ForeignStages.detachSink(Sink.seq()), system)
        .thenCompose(
            described -> {
              Map<String, TopicDescription> byName = new HashMap<>();
              described.forEach(topic -> byName.put(topic.topic(), topic));
              List<CommittedOffset> commits = new ArrayList<>();
              requestedOffsets.forEach(
                  (partition, offset) ->
                      commits.add(
                          new CommittedOffset(toPartitionId(partition, byName), offset, -1)));
              return coordinators.commit(groupId, commits);
            });
  }

  CompletionStage<SortedMap<TopicPartition, Long>> acceptLostPositions(String groupId) {
    return acceptLostPositions(groupId, COMMIT_ATTEMPTS);
  }

  /**
   * Repeats the whole operation while the group has members, because a consumer that fails at its
   * lost position joins the group for a moment with each restart.
   */
  private CompletionStage<SortedMap<TopicPartition, Long>> acceptLostPositions(
      String groupId, int attemptsLeft) {
    return coordinators
        .fetchCommittedOffsets(groupId)
        .thenCompose(
            offsets -> topicNames().thenCompose(names -> moveLostOffsets(groupId, offsets, names)))
        .exceptionallyCompose(
            thrown -> {
              boolean hasMembers =
                  FailureCauses.unwrap(thrown) instanceof GroupException cause
                      && cause.error() == ErrorCode.UNKNOWN_MEMBER_ID;
              if (!hasMembers || attemptsLeft == 1) {
                return CompletableFuture.failedFuture(thrown);
              }
              return ForeignStages.detach(
                  Patterns.after(
                      COMMIT_BACKOFF,
                      system,
                      () -> acceptLostPositions(groupId, attemptsLeft - 1)));
            });
  }

  private CompletionStage<SortedMap<TopicPartition, Long>> moveLostOffsets(
      String groupId, List<CommittedOffset> offsets, Map<UUID, String> topicNames) {
    return Source.from(offsets)
        .filter(it -> topicNames.containsKey(it.partition().topicId()))
        .mapAsync(
            CHECK_PARALLELISM,
            it -> replacementOf(it, toTopicPartition(it.partition(), topicNames)))
        .mapConcat(replacement -> replacement)
        .runWith(ForeignStages.detachSink(Sink.seq()), system)
        .thenCompose(
            moved -> {
              SortedMap<TopicPartition, Long> result = new TreeMap<>(TopicPartition.ORDER);
              moved.forEach(
                  it -> result.put(toTopicPartition(it.partition(), topicNames), it.offset()));
              return moved.isEmpty()
                  ? CompletableFuture.completedFuture(result)
                  : coordinators.commit(groupId, moved).thenApply(done -> result);
            });
  }

  /** Returns the offset that replaces a lost one, or nothing if the committed offset is valid. */
  private CompletionStage<List<CommittedOffset>> replacementOf(
      CommittedOffset committed, TopicPartition partition) {
    return readers
        .openLeaderReader(partition.topic(), partition.partition())
        .thenCompose(
            reader ->
                LostPositions.nextValidPosition(reader, committed)
                    .whenComplete((position, failure) -> reader.stop()))
        .thenApply(position -> position.equals(committed) ? List.of() : List.of(position));
  }

  private CompletionStage<Map<UUID, String>> topicNames() {
    return metadata
        .listTopics()
        .thenApply(
            topics -> {
              Map<UUID, String> names = new HashMap<>();
              topics.forEach((name, id) -> names.put(id, name));
              return names;
            });
  }

  private static PartitionId toPartitionId(
      TopicPartition partition, Map<String, TopicDescription> topics) {
    TopicDescription topic =
        requireNonNull(topics.get(partition.topic()), "every requested topic was described");
    int partitions = topic.partitions().size();
    if (partition.partition() < 0 || partition.partition() >= partitions) {
      throw new TopicException(
          ErrorCode.UNKNOWN_TOPIC_OR_PARTITION,
          partition.topic(),
          "partition %s does not exist; the topic has only %s"
              .formatted(partition.partition(), partitions));
    }
    return new PartitionId(topic.topicId(), partition.partition());
  }

  CompletionStage<Done> delete(String groupId) {
    return coordinators.change(new DeleteGroup(groupId));
  }

  CompletionStage<Done> deleteOffsets(String groupId, TopicDescription topic) {
    return coordinators.change(new DeleteOffsets(groupId, partitionIdsOf(topic)));
  }

  private static List<PartitionId> partitionIdsOf(TopicDescription topic) {
    return IntStream.range(0, topic.partitions().size())
        .mapToObj(i -> new PartitionId(topic.topicId(), i))
        .toList();
  }
}
