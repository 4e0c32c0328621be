package io.tidemark.client;

import static java.util.Objects.requireNonNull;

import akka.Done;
import akka.actor.typed.ActorSystem;
import akka.stream.javadsl.Sink;
import akka.stream.javadsl.Source;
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
import io.tidemark.internal.protocol.group.GroupResponse;
import io.tidemark.internal.protocol.group.GroupResponse.GroupDescribed;
import io.tidemark.internal.protocol.group.GroupResponse.GroupsListed;
import io.tidemark.internal.protocol.group.GroupResponse.ListedMember;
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
import java.util.stream.IntStream;

/**
 * Implements the consumer group operations of {@link TidemarkAdmin}, such as describing a group's
 * lag and setting its offsets. It translates between the topic names of the API and the topic IDs
 * that group coordinators use.
 */
final class GroupAdmin {
  /** The maximum number of concurrent lookups of end offsets or topics. */
  private static final int PARALLELISM = 16;

/** The description of a group that its coordinator does not know. */
private static final GroupDescribed UNKNOWN_GROUP = new GroupDescribed(ErrorCode.NONE, GroupState.EMPTY, /* protocolType= */ "", /* protocol= */ "", /* members= */ List.of(), /* classicMembers= */ List.of(), /* consumers= */ List.of(), /* consumerEpoch= */ 0);

  private final ActorSystem<?> system;
  private final MetadataClient metadata;
  private final PartitionReaderFactory readers;
  private final GroupCoordinatorClient groups;

  GroupAdmin(
      ActorSystem<?> system,
      MetadataClient metadata,
      PartitionReaderFactory readers,
      GroupCoordinatorClient groups) {
    this.system = system;
    this.metadata = metadata;
    this.readers = readers;
    this.groups = groups;
  }

  CompletionStage<SortedMap<String, GroupState>> list() {
    return metadata
        .lookUp(TopicName.GROUPS)
        .thenCompose(
            topic -> {
              CompletionStage<SortedMap<String, GroupState>> all =
                  CompletableFuture.completedFuture(new TreeMap<>());
              for (int i = 0; i < topic.partitions().size(); i++) {
                ListGroups first = new ListGroups(i, "");
                all = all.thenCompose(known -> list(first, known));
              }
              return all;
            });
  }

  /** Fetches the groups of one coordinator partition page by page, and adds them to those fetched so far. */
  private CompletionStage<SortedMap<String, GroupState>> list(
      ListGroups request, SortedMap<String, GroupState> known) {
    return groups
        .ask(request, GroupsListed.class)
        .thenCompose(
            page -> {
              page.groups().forEach(it -> known.put(it.id(), it.state()));
              if (!page.more()) { return CompletableFuture.completedFuture(known); }
String lastGroupId = page.groups().get(page.groups().size() - 1).id();
return list(new ListGroups(request.partition(), lastGroupId), known);
            });
  }

  CompletionStage<GroupDescription> describe(String groupId) {
    return groups
        .committedOffsets(groupId)
        .thenCompose(
            offsets ->
                metadata
                    .listTopics()
                    .thenCompose(
                        topics -> {
                          Map<UUID, String> names = new HashMap<>();
                          topics.forEach((name, id) -> names.put(id, name));
                          return progress(offsets, names)
                              .thenCombine(
                                  membership(groupId),
                                  (progress, group) ->
                                      new Results.Group(
                                          groupId,
                                          progress,
                                          group.state(),
                                          membersOf(group, names)));
                        }));
  }

  /** Fetches a group's state and members from its coordinator. An unknown group is described as empty. */
  private CompletionStage<GroupDescribed> membership(String groupId) {
    return groups
        .ask(new DescribeGroup(groupId), GroupDescribed.class)
        .exceptionallyCompose(
            thrown ->
                { if (FailureCauses.cause(thrown) instanceof GroupException cause && cause.error() == ErrorCode.GROUP_ID_NOT_FOUND) { return CompletableFuture.completedFuture(UNKNOWN_GROUP); }
return CompletableFuture.failedFuture(thrown); });
  }

  /** Returns each member's partitions by member ID, omitting the topics whose names are unknown. */
  private static Map<String, List<TopicPartition>> membersOf(
      GroupDescribed group, Map<UUID, String> names) {
    Map<String, List<TopicPartition>> members = new TreeMap<>();
    for (ListedMember member : group.members()) {
      members.put(
          member.id(),
          member.partitions().stream()
              .filter(it -> names.containsKey(it.topicId()))
              .map(it -> named(it, names))
              .sorted(TopicPartition.ORDER)
              .toList());
    }
    return Collections.unmodifiableMap(members);
  }

  private static TopicPartition named(PartitionId id, Map<UUID, String> names) {
    return new TopicPartition(requireNonNull(names.get(id.topicId()), "callers omit unknown topics"), id.partition());
  }

  private CompletionStage<SortedMap<TopicPartition, GroupDescription.Progress>> progress(
      List<CommittedOffset> offsets, Map<UUID, String> names) {
    SortedMap<TopicPartition, GroupDescription.Progress> all = new TreeMap<>(TopicPartition.ORDER);
    return ForeignStages.detach(
            Source.from(offsets)
                .filter(it -> names.containsKey(it.partition().topicId()))
                .mapAsync(PARALLELISM, it -> progress(named(it.partition(), names), it.offset()))
                .runForeach(it -> all.put(it.getKey(), it.getValue()), system))
        .thenApply(done -> Collections.unmodifiableSortedMap(all));
  }

  private CompletionStage<Map.Entry<TopicPartition, GroupDescription.Progress>> progress(
      TopicPartition partition, long committed) {
    return readers
        .ofLeader(partition.topic(), partition.partition())
        .thenCompose(
            reader -> progress(reader, committed).whenComplete((found, failure) -> reader.stop()))
        .thenApply(progress -> Map.entry(partition, progress));
  }

  /** Looks up a partition's end offset, and computes the group's lag. The lag is 0 if only offsets without records, such as transaction markers, remain, because a consumer would never commit past them. */
  private static CompletionStage<GroupDescription.Progress> progress(
      PartitionReader reader, long committed) {
    return reader
        .latest()
        .thenCompose(
            latest ->
                reader
                    .hasRecord(committed, latest)
                    // The caller may be allowed to describe the topic, but not to read it.
                    .exceptionally(failure -> true)
                    .thenApply(
                        lags ->
                            new Results.GroupProgress(
                                committed, latest, lags ? Math.max(0, latest - committed) : 0)));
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
                      commits.add(new CommittedOffset(idOf(partition, byName), offset, -1)));
              return groups.commit(groupId, commits);
            });
  }

  private static PartitionId idOf(TopicPartition partition, Map<String, TopicDescription> topics) {
    TopicDescription topic = requireNonNull(topics.get(partition.topic()), "every requested topic was described");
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
    return groups
        .ask(new DeleteGroup(groupId), GroupResponse.Done.class)
        .thenApply(done -> Done.getInstance());
  }

  CompletionStage<Done> deleteOffsets(String groupId, TopicDescription topic) {
    List<PartitionId> all =
        IntStream.range(0, topic.partitions().size())
            .mapToObj(i -> new PartitionId(topic.topicId(), i))
            .toList();
    return groups
        .ask(new DeleteOffsets(groupId, all), GroupResponse.Done.class)
        .thenApply(done -> Done.getInstance());
  }
}
