package io.tidemark.internal.kafka;

import static io.tidemark.internal.kafka.Coordinators.errorOf;
import static io.tidemark.internal.kafka.Coordinators.sendUntilReady;
import static io.tidemark.internal.kafka.ThreeBrokers.uniqueName;
import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.function.ToIntFunction;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatRequestData;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatResponseData;
import org.apache.kafka.common.message.HeartbeatRequestData;
import org.apache.kafka.common.message.HeartbeatResponseData;
import org.apache.kafka.common.message.JoinGroupRequestData;
import org.apache.kafka.common.message.JoinGroupRequestData.JoinGroupRequestProtocol;
import org.apache.kafka.common.message.JoinGroupResponseData;
import org.apache.kafka.common.message.LeaveGroupRequestData;
import org.apache.kafka.common.message.LeaveGroupResponseData;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestPartition;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestTopic;
import org.apache.kafka.common.message.OffsetCommitResponseData;
import org.apache.kafka.common.message.SyncGroupRequestData;
import org.apache.kafka.common.message.SyncGroupResponseData;
import org.apache.kafka.common.message.TxnOffsetCommitRequestData;
import org.apache.kafka.common.message.TxnOffsetCommitRequestData.TxnOffsetCommitRequestPartition;
import org.apache.kafka.common.message.TxnOffsetCommitRequestData.TxnOffsetCommitRequestTopic;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Compares the errors of commits and transactions with tables that Apache Kafka has filled. Each
 * run leaves its own tables in {@code target}.
 */
@Tag("long")
@Timeout(300)
class ErrorTablesAsInKafkaTest {
  @RegisterExtension static final ThreeBrokers BROKERS = new ThreeBrokers();
  private static final Coordinators COORDINATORS = new Coordinators(BROKERS);
  private static final int LONG_MS = 600_000;
  private static final String OWN = "own";
  private static final List<String> IDS = List.of("none", OWN, "other");

  private static String topic;
  private static Uuid topicId;

  private record Member(String group, Node coordinator, String id, int epoch) {
    static Member ofUnknownGroup() {
      String group = uniqueName();
      return new Member(group, COORDINATORS.ofGroup(group), uniqueName(), 1);
    }

    Member as(String newId, int newEpoch) {
      return new Member(group, coordinator, newId, newEpoch);
    }
  }

  @BeforeAll
  static void createTopic() throws Exception {
    topic = BROKERS.topic(1);
    topicId =
        BROKERS.admin().describeTopics(List.of(topic)).allTopicNames().get().get(topic).topicId();
  }

  @Test
  void
      offset_commit_errors_match_kafkas_table_by_group_state_member_id_instance_id_version_and_epoch()
          throws Exception {
    var producer = new WireProducer(COORDINATORS, false);
    producer.init(LONG_MS);
    List<String> rows = new ArrayList<>();
    for (String state :
        List.of(
            "unknown",
            "only-offsets",
            "classic-empty",
            "classic-preparing",
            "classic-completing",
            "classic-stable",
            "classic-static",
            "consumer-empty",
            "consumer-stable",
            "consumer-static",
            "consumer-away")) {
      Member member = memberOf(state);
      for (String id : IDS) {
        for (String instance : IDS) {
          var row = new StringBuilder("%-18s %-5s %-5s".formatted(state, id, instance));
          for (int version : List.of(8, 9, 5, 6)) {
            row.append(" |");
            for (int epoch : List.of(-1, member.epoch - 1, member.epoch, member.epoch + 1)) {
              Member sender = member.as(id.equals(OWN) ? member.id : id.replace("none", ""), epoch);
              String instanceId = instance.equals("none") ? null : instance;
              int error =
                  version >= 8
                      ? commit(sender, instanceId, version)
                      : commit(producer, sender, instanceId, version);
              row.append(" %3s".formatted(error));
              if (error == 0 && state.equals("unknown")) {
                member = Member.ofUnknownGroup();
              }
            }
          }
          rows.add(row.toString());
        }
      }
    }
    producer.end(false);
    assertTable("commit-errors.txt", rows);
  }

  private static Member memberOf(String state) {
    Member member = Member.ofUnknownGroup();
    switch (state) {
      case "unknown" -> {}
      case "only-offsets" -> assertEquals(0, commit(member.as("", -1), null, 9));
      case "classic-empty" -> leave(member = sync(join(member.as("", 0), null)));
      case "classic-preparing" -> member = awaitingRejoin(sync(join(member.as("", 0), null)));
      case "classic-completing" -> member = join(member.as("", 0), null);
      case "classic-stable" -> member = sync(join(member.as("", 0), null));
      case "classic-static" -> member = sync(join(member.as("", 0), OWN));
      case "consumer-empty" -> heartbeat(member = heartbeat(member, null, 0), null, -1);
      case "consumer-stable" -> member = heartbeat(member, null, 0);
      case "consumer-static" -> member = heartbeat(member, OWN, 0);
      case "consumer-away" -> heartbeat(member = heartbeat(member, OWN, 0), OWN, -2);
      default -> throw new IllegalArgumentException(state);
    }
    return member;
  }

  private static Member join(Member member, String instance) {
    var request =
        new JoinGroupRequestData()
            .setGroupId(member.group)
            .setMemberId(member.id)
            .setGroupInstanceId(instance)
            .setProtocolType("test")
            .setSessionTimeoutMs(LONG_MS)
            .setRebalanceTimeoutMs(LONG_MS);
    request.protocols().add(new JoinGroupRequestProtocol().setName("any"));
    var joined =
        sendUntilReady(
            member.coordinator,
            request,
            instance == null ? 3 : 5,
            JoinGroupResponseData::errorCode);
    assertEquals(0, joined.errorCode());
    return member.as(joined.memberId(), joined.generationId());
  }

  private static Member sync(Member member) {
    var request =
        new SyncGroupRequestData()
            .setGroupId(member.group)
            .setMemberId(member.id)
            .setGenerationId(member.epoch);
    assertEquals(0, errorOf(member.coordinator, request, 2, SyncGroupResponseData::errorCode));
    return member;
  }

  private static void leave(Member member) {
    var request = new LeaveGroupRequestData().setGroupId(member.group).setMemberId(member.id);
    assertEquals(0, errorOf(member.coordinator, request, 2, LeaveGroupResponseData::errorCode));
  }

  /** A second member comes and leaves. */
  private static Member awaitingRejoin(Member first) {
    var second = CompletableFuture.supplyAsync(() -> join(first.as("", 0), null));
    var beat =
        new HeartbeatRequestData()
            .setGroupId(first.group)
            .setMemberId(first.id)
            .setGenerationId(first.epoch);
    ThreeBrokers.until(
        () -> errorOf(first.coordinator, beat, 2, HeartbeatResponseData::errorCode) != 0);
    Member rejoined = join(first, null);
    leave(second.join());
    return rejoined;
  }

  private static Member heartbeat(Member member, String instance, int epoch) {
    var request =
        new ConsumerGroupHeartbeatRequestData()
            .setGroupId(member.group)
            .setMemberId(member.id)
            .setInstanceId(instance)
            .setMemberEpoch(epoch)
            .setRebalanceTimeoutMs(LONG_MS)
            .setSubscribedTopicNames(List.of(topic))
            .setTopicPartitions(List.of());
    var response =
        sendUntilReady(
            member.coordinator, request, 1, ConsumerGroupHeartbeatResponseData::errorCode);
    assertEquals(0, response.errorCode());
    return member.as(member.id, response.memberEpoch());
  }

  private static int commit(Member sender, String instance, int version) {
    var offsets =
        new OffsetCommitRequestTopic()
            .setName(topic)
            .setPartitions(List.of(new OffsetCommitRequestPartition()));
    var request =
        new OffsetCommitRequestData()
            .setGroupId(sender.group)
            .setMemberId(sender.id)
            .setGroupInstanceId(instance)
            .setGenerationIdOrMemberEpoch(sender.epoch)
            .setTopics(List.of(offsets));
    return errorOf(
        sender.coordinator,
        request,
        version,
        (OffsetCommitResponseData it) -> it.topics().get(0).partitions().get(0).errorCode());
  }

  private static int commit(WireProducer producer, Member sender, String instance, int version) {
    var offsets =
        new TxnOffsetCommitRequestTopic()
            .setName(topic)
            .setTopicId(topicId)
            .setPartitions(List.of(new TxnOffsetCommitRequestPartition()));
    var request =
        new TxnOffsetCommitRequestData()
            .setGroupId(sender.group)
            .setMemberId(sender.id)
            .setGroupInstanceId(instance)
            .setGenerationIdOrMemberEpoch(sender.epoch)
            .setTopics(List.of(offsets));
    return producer.commitOffsets(sender.coordinator, request, version);
  }

  @Test
  void transaction_errors_match_kafkas_table_by_state_protocol_producer_epoch_and_request()
      throws Exception {
    Member outsider = Member.ofUnknownGroup().as("", -1);
    Node leader = BROKERS.describe(new TopicPartition(topic, 0)).leader();
    List<ToIntFunction<WireProducer>> requests =
        List.of(
            it -> it.init(LONG_MS),
            it -> it.addPartition(topic),
            it -> it.addOffsets(outsider.group),
            it -> it.produce(leader, topic, it.legacy ? 9 : 12),
            it -> it.produce(leader, topic, 11),
            it -> commit(it, outsider, null, it.legacy ? 3 : 5),
            it -> commit(it, outsider, null, 4),
            it -> it.end(true),
            it -> it.end(false));
    // Rows run together, because they mostly wait for logs and time-outs.
    List<Callable<String>> rows = new ArrayList<>();
    for (String state :
        List.of("timed-out", "unknown", "empty", "ongoing", "committed", "aborted")) {
      for (String protocol : List.of("old", "new")) {
        for (String sender : List.of("current", "older", "newer", "other-id")) {
          rows.add(
              () -> {
                var producers =
                    requests.stream().map(it -> producerIn(state, protocol.equals("old"))).toList();
                var row = new StringBuilder("%-9s %s %-8s |".formatted(state, protocol, sender));
                for (int i = 0; i < requests.size(); i++) {
                  row.append(
                      " %3s"
                          .formatted(
                              requests.get(i).applyAsInt(as(sender, state, producers.get(i)))));
                }
                return row.toString();
              });
        }
      }
    }
    assertTable("transaction-errors.txt", inParallel(rows));
  }

  private static List<String> inParallel(List<Callable<String>> rows) throws Exception {
    var threads = Executors.newFixedThreadPool(16);
    try {
      List<String> results = new ArrayList<>();
      for (var row : threads.invokeAll(rows)) {
        results.add(row.get());
      }
      return results;
    } finally {
      threads.shutdownNow();
    }
  }

  private static WireProducer producerIn(String state, boolean legacy) {
    var producer = new WireProducer(COORDINATORS, legacy);
    if (state.equals("unknown")) {
      producer.id = 1L << 30;
      producer.epoch = 1;
      return producer;
    }
    // The second instance replaces the first, which has the older epoch.
    for (int instance = 0; instance < 2; instance++) {
      producer.id = producer.epoch = -1;
      assertEquals(0, producer.init(state.equals("timed-out") ? 2_000 : LONG_MS));
    }
    if (!state.equals("empty")) {
      assertEquals(0, producer.addPartition(topic));
    }
    if (state.equals("committed") || state.equals("aborted")) {
      assertEquals(0, producer.end(state.equals("committed")));
    }
    return producer;
  }

  private static WireProducer as(String sender, String state, WireProducer producer) {
    if (List.of("committed", "aborted", "timed-out").contains(state)) {
      producer.await(state.equals("committed") ? "CompleteCommit" : "CompleteAbort");
    }
    switch (sender) {
      case "current" -> {}
      case "older" -> producer.epoch--;
      case "newer" -> producer.epoch++;
      case "other-id" -> producer.id += 1L << 30;
      default -> throw new IllegalArgumentException(sender);
    }
    return producer;
  }

  /** A cell "a/b" is a deliberate difference: Kafka answers a, and Tidemark b. */
  private static void assertTable(String file, List<String> rows) throws IOException {
    Files.write(Path.of("target", file), rows);
    List<String> expected =
        Files.readAllLines(Path.of("src/test/resources", file)).stream()
            .filter(it -> !it.startsWith("#"))
            .map(it -> it.replaceAll("(-?\\d+)/(\\d+)", ThreeBrokers.isKafka() ? "$1" : "$2"))
            .toList();
    assertEquals(expected.size(), rows.size());
    for (int i = 0; i < rows.size(); i++) {
      assertEquals(expected.get(i).replaceAll(" +", " "), rows.get(i).replaceAll(" +", " "));
    }
  }
}
