package io.tidemark.internal.kafka;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchRequestData.FetchPartition;
import org.apache.kafka.common.message.FetchRequestData.FetchTopic;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** A fetch session that has reached the end of its partition must learn what happens there. */
@Tag("long")
class FetchSessionClusterTest {
  private static final int RECORDS = 3;

  @RegisterExtension static final ThreeBrokers BROKERS = new ThreeBrokers();

  private TopicPartition partition;
  private Node leader;
  private int sessionId;
  private int epoch;

  @BeforeEach
  void openSessionAtTheEnd() throws Exception {
    partition = new TopicPartition(BROKERS.topicWithRecords(1, RECORDS), 0);
    leader = BROKERS.describe(partition).leader();
    var atTheEnd =
        new FetchPartition()
            .setFetchOffset(RECORDS)
            .setCurrentLeaderEpoch(0)
            .setPartitionMaxBytes(1 << 20);
    var topic = new FetchTopic().setTopic(partition.topic()).setPartitions(List.of(atTheEnd));

    assertThat(fetch(new FetchRequestData().setTopics(List.of(topic)))).hasSize(1);
    assertThat(sessionId).isPositive();
    assertThat(fetch(new FetchRequestData())).isEmpty();
  }

  private List<PartitionData> fetch(FetchRequestData request) throws IOException {
    request.setSessionId(sessionId).setSessionEpoch(epoch++).setMinBytes(1).setMaxWaitMs(20);
    FetchResponseData response = ThreeBrokers.sendRequest(leader, request, 12);
    assertThat(response.errorCode()).isZero();
    sessionId = response.sessionId();
    List<PartitionData> reported = new ArrayList<>();
    response.responses().forEach(topic -> reported.addAll(topic.partitions()));
    return reported;
  }

  private void awaitReport(Predicate<PartitionData> expected) {
    ThreeBrokers.until(() -> fetch(new FetchRequestData()).stream().anyMatch(expected));
  }

  @Test
  void a_moved_log_start_offset_is_reported_once() throws Exception {
    BROKERS.admin().deleteRecords(Map.of(partition, RecordsToDelete.beforeOffset(2))).all().get();

    awaitReport(it -> it.logStartOffset() == 2);

    assertThat(fetch(new FetchRequestData())).isEmpty();
  }

  @Test
  void a_new_leader_is_reported() throws Exception {
    int next = leader.id() % 3 + 1;

    BROKERS.moveLeader(partition, next);

    awaitReport(it -> it.errorCode() != 0 && it.currentLeader().leaderId() == next);
  }

  @Test
  void a_deleted_topic_is_reported() throws Exception {
    BROKERS.admin().deleteTopics(List.of(partition.topic())).all().get();

    awaitReport(it -> it.errorCode() == Errors.UNKNOWN_TOPIC_OR_PARTITION.code());
  }
}
