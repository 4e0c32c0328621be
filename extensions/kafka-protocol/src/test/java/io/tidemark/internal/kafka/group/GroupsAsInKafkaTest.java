package io.tidemark.internal.kafka.group;

import static io.tidemark.internal.kafka.ThreeBrokers.sendRequest;
import static io.tidemark.internal.kafka.ThreeBrokers.uniqueName;
import static io.tidemark.internal.kafka.ThreeBrokers.until;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.tidemark.internal.kafka.ThreeBrokers;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.ConsumerGroupDescription;
import org.apache.kafka.clients.admin.DescribeConsumerGroupsOptions;
import org.apache.kafka.clients.admin.MemberToRemove;
import org.apache.kafka.clients.admin.RemoveMembersFromConsumerGroupOptions;
import org.apache.kafka.clients.consumer.ConsumerGroupMetadata;
import org.apache.kafka.clients.consumer.ConsumerPartitionAssignor;
import org.apache.kafka.clients.consumer.ConsumerPartitionAssignor.Subscription;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.consumer.internals.ConsumerProtocol;
import org.apache.kafka.common.Cluster;
import org.apache.kafka.common.GroupState;
import org.apache.kafka.common.GroupType;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.UnknownMemberIdException;
import org.apache.kafka.common.errors.UnreleasedInstanceIdException;
import org.apache.kafka.common.errors.UnsupportedAssignorException;
import org.apache.kafka.common.message.HeartbeatRequestData;
import org.apache.kafka.common.message.HeartbeatResponseData;
import org.apache.kafka.common.message.JoinGroupRequestData;
import org.apache.kafka.common.message.JoinGroupRequestData.JoinGroupRequestProtocol;
import org.apache.kafka.common.message.JoinGroupResponseData;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestPartition;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestTopic;
import org.apache.kafka.common.message.OffsetCommitResponseData;
import org.apache.kafka.common.message.OffsetFetchRequestData;
import org.apache.kafka.common.message.OffsetFetchRequestData.OffsetFetchRequestTopic;
import org.apache.kafka.common.message.OffsetFetchResponseData;
import org.apache.kafka.common.message.SyncGroupRequestData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.utils.Utils;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Members, assignors, limits and descriptions of groups. */
@Tag("long")
@Timeout(150)
class GroupsAsInKafkaTest {
  @RegisterExtension static final ThreeBrokers BROKERS = new ThreeBrokers();

  private static final Duration POLL = Duration.ofMillis(20);

  private final String group = uniqueName();

  private static void join(KafkaConsumer<?, ?> consumer, String... topics) {
    consumer.subscribe(List.of(topics));
    until(() -> consumer.poll(POLL).isEmpty() && !consumer.assignment().isEmpty());
  }

  /** Libraries such as Goka and Faust bring an assignor, and pass data with the assignment. */
  public static final class OwnAssignor implements ConsumerPartitionAssignor {
    private static final ByteBuffer DATA = ByteBuffer.wrap(new byte[] {4, 2});
    private static volatile ByteBuffer received;

    @Override
    public String name() {
      return "own";
    }

    @Override
    public GroupAssignment assign(Cluster cluster, GroupSubscription all) {
      Map<String, Assignment> result = new HashMap<>();
      all.groupSubscription()
          .forEach(
              (id, it) ->
                  result.put(
                      id,
                      new Assignment(
                          List.of(new TopicPartition(it.topics().get(0), 0)), DATA.duplicate())));
      return new GroupAssignment(result);
    }

    @Override
    public void onAssignment(Assignment assignment, ConsumerGroupMetadata metadata) {
      received = assignment.userData();
    }
  }

  @Test
  void a_consumer_gets_the_partitions_and_user_data_from_its_custom_assignor() throws Exception {
    try (var consumer =
        BROKERS.consumer(
            group, "classic", "partition.assignment.strategy", OwnAssignor.class.getName())) {
      join(consumer, BROKERS.topic(3));

      assertEquals(1, consumer.assignment().size());
      assertEquals(OwnAssignor.DATA, OwnAssignor.received);
    }
  }

  /** With a member of KIP-848, the coordinator assigns. */
  @ParameterizedTest
  @ValueSource(strings = {"classic", "consumer"})
  void the_range_assignor_gives_a_member_the_same_partition_numbers_of_two_topics(String protocol)
      throws Exception {
    List<String> topics = List.of(BROKERS.topic(4), BROKERS.topic(4));
    String[] range =
        protocol.equals("classic")
            ? new String[0]
            : new String[] {"group.remote.assignor", "range"};
    try (var first = BROKERS.consumer(group, "classic");
        var second = BROKERS.consumer(group, protocol, range)) {
      join(first, topics.toArray(String[]::new));
      second.subscribe(topics);
      until(
          () ->
              Stream.of(first, second)
                      .filter(it -> it.poll(POLL).isEmpty() && it.assignment().size() == 4)
                      .count()
                  == 2);

      assertEquals(
          2, first.assignment().stream().map(TopicPartition::partition).distinct().count());
    }
  }

  private JoinGroupResponseData joinRaw(List<String> topics) throws Exception {
    var request =
        new JoinGroupRequestData()
            .setGroupId(group)
            .setProtocolType("consumer")
            .setSessionTimeoutMs(120_000)
            .setRebalanceTimeoutMs(1_000);
    ByteBuffer metadata =
        ConsumerProtocol.serializeSubscription(new Subscription(topics), (short) 0);
    request
        .protocols()
        .add(new JoinGroupRequestProtocol().setName("range").setMetadata(Utils.toArray(metadata)));
    return sendRequest(BROKERS.coordinator(group), request, 3);
  }

  private Errors heartbeat(Node coordinator, String memberId, int generation) throws Exception {
    var request =
        new HeartbeatRequestData()
            .setGroupId(group)
            .setMemberId(memberId)
            .setGenerationId(generation);
    HeartbeatResponseData response = sendRequest(coordinator, request, 2);
    return Errors.forCode(response.errorCode());
  }

  @Test
  void a_member_that_sends_heartbeats_but_never_joins_again_is_removed() throws Exception {
    String topic = BROKERS.topic(2);
    Node coordinator = BROKERS.coordinator(group);
    JoinGroupResponseData stuck = joinRaw(List.of(topic));
    sendRequest(
        coordinator,
        new SyncGroupRequestData()
            .setGroupId(group)
            .setMemberId(stuck.memberId())
            .setGenerationId(stuck.generationId()),
        2);
    try (var consumer = BROKERS.consumer(group, "classic", "max.poll.interval.ms", "2000")) {
      consumer.subscribe(List.of(topic));
      until(
          () -> {
            heartbeat(coordinator, stuck.memberId(), stuck.generationId());
            return consumer.poll(POLL).isEmpty() && consumer.assignment().size() == 2;
          });

      assertEquals(
          Errors.UNKNOWN_MEMBER_ID, heartbeat(coordinator, stuck.memberId(), stuck.generationId()));
    }
  }

  @Test
  void the_heartbeat_of_an_unknown_member_is_rejected() throws Exception {
    assertEquals(Errors.UNKNOWN_MEMBER_ID, heartbeat(BROKERS.coordinator(group), "nobody", 1));
  }

  @Test
  void a_member_may_subscribe_to_more_than_a_thousand_topics() throws Exception {
    assertEquals(0, joinRaw(IntStream.range(0, 1_001).mapToObj(i -> "t" + i).toList()).errorCode());
  }

  @Test
  void a_member_may_have_a_session_of_30_minutes_and_a_long_instance_id() throws Exception {
    try (var consumer =
        BROKERS.consumer(
            group,
            "classic",
            "session.timeout.ms",
            "1800000",
            "group.instance.id",
            "a".repeat(249))) {
      join(consumer, BROKERS.topic(1));

      assertEquals(1, describe().members().size());
    }
  }

  @Test
  void an_unknown_server_side_assignor_is_rejected() throws Exception {
    String topic = BROKERS.topic(1);
    try (var consumer = BROKERS.consumer(group, "consumer", "group.remote.assignor", "nonsense")) {
      assertThrows(UnsupportedAssignorException.class, () -> join(consumer, topic));
    }
  }

  @Test
  void the_newer_of_two_kip_848_members_with_the_same_instance_id_is_rejected() throws Exception {
    String topic = BROKERS.topic(1);
    try (var older = BROKERS.consumer(group, "consumer", "group.instance.id", "a");
        var newer = BROKERS.consumer(group, "consumer", "group.instance.id", "a")) {
      join(older, topic);

      assertThrows(UnreleasedInstanceIdException.class, () -> join(newer, topic));
    }
  }

  @Test
  void an_operator_cannot_remove_an_unknown_static_member() throws Exception {
    try (var consumer = BROKERS.consumer(group, "classic", "group.instance.id", "a")) {
      join(consumer, BROKERS.topic(1));
      var options = new RemoveMembersFromConsumerGroupOptions(List.of(new MemberToRemove("typo")));

      var removal = BROKERS.admin().removeMembersFromConsumerGroup(group, options).all();

      assertInstanceOf(
          UnknownMemberIdException.class,
          assertThrows(ExecutionException.class, removal::get).getCause());
    }
  }

  private ConsumerGroupDescription describe() throws Exception {
    var options = new DescribeConsumerGroupsOptions().includeAuthorizedOperations(true);
    return BROKERS.admin().describeConsumerGroups(List.of(group), options).all().get().get(group);
  }

  @ParameterizedTest
  @CsvSource({"classic, CLASSIC, range", "consumer, CONSUMER, uniform"})
  void describing_a_group_returns_its_state_type_assignor_and_member_details(
      String protocol, GroupType type, String assignor) throws Exception {
    try (var consumer =
        BROKERS.consumer(
            group, protocol, "group.instance.id", "a", "client.id", "app", "client.rack", "east")) {
      join(consumer, BROKERS.topic(1));

      ConsumerGroupDescription described = describe();

      var member = described.members().iterator().next();
      assertEquals(GroupState.STABLE, described.groupState());
      assertEquals(type, described.type());
      assertEquals(assignor, described.partitionAssignor());
      assertEquals(5, described.authorizedOperations().size());
      assertEquals(consumer.groupMetadata().memberId(), member.consumerId());
      assertEquals(Optional.of("a"), member.groupInstanceId());
      assertEquals(
          type == GroupType.CONSUMER ? Optional.of("east") : Optional.empty(), member.rackId());
      assertEquals(List.of("app", "/127.0.0.1"), List.of(member.clientId(), member.host()));
      assertEquals(consumer.assignment(), member.assignment().topicPartitions());
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"classic", "consumer"})
  void a_group_is_empty_after_its_last_member_has_left_and_can_be_deleted(String protocol)
      throws Exception {
    try (var consumer = BROKERS.consumer(group, protocol)) {
      join(consumer, BROKERS.topic(1));
    }

    assertEquals(GroupState.EMPTY, describe().groupState());
    BROKERS.admin().deleteConsumerGroups(List.of(group)).all().get();
  }

  private static Errors commit(String groupId, String topic, long offset) throws Exception {
    var partition =
        new OffsetCommitRequestPartition().setCommittedOffset(offset).setCommittedLeaderEpoch(0);
    var request =
        new OffsetCommitRequestData()
            .setGroupId(groupId)
            .setTopics(
                List.of(
                    new OffsetCommitRequestTopic()
                        .setName(topic)
                        .setPartitions(List.of(partition))));
    Errors[] error = {null};
    until(
        () -> {
          OffsetCommitResponseData response = sendRequest(BROKERS.coordinator(groupId), request, 7);
          error[0] = Errors.forCode(response.topics().get(0).partitions().get(0).errorCode());
          return error[0] != Errors.COORDINATOR_LOAD_IN_PROGRESS
              && error[0] != Errors.NOT_COORDINATOR;
        });
    return error[0];
  }

  private static List<Long> fetch(String groupId, String topic) throws Exception {
    var both = new OffsetFetchRequestTopic().setName(topic).setPartitionIndexes(List.of(0, 1));
    var request = new OffsetFetchRequestData().setGroupId(groupId).setTopics(List.of(both));
    OffsetFetchResponseData response = sendRequest(BROKERS.coordinator(groupId), request, 1);
    return response.topics().get(0).partitions().stream().map(it -> it.committedOffset()).toList();
  }

  @Test
  void negative_offsets_and_unusual_group_ids_are_stored() throws Exception {
    String topic = BROKERS.topic(2);
    assertEquals(List.of(-1L, -1L), fetch(group, topic));

    for (var each : Map.of(group, -2L, "", 3L, group + "x".repeat(300), 4L).entrySet()) {
      assertEquals(Errors.NONE, commit(each.getKey(), topic, each.getValue()));
      assertEquals(List.of(each.getValue(), -1L), fetch(each.getKey(), topic));
    }
  }

  @Test
  void a_committed_offset_keeps_its_leader_epoch() throws Exception {
    var partition = new TopicPartition(BROKERS.topic(1), 0);
    commit(group, partition.topic(), 3);
    try (var consumer = BROKERS.consumer(group, "classic")) {
      assertEquals(
          Map.of(partition, new OffsetAndMetadata(3, Optional.of(0), "")),
          consumer.committed(Set.of(partition)));
    }
  }
}
