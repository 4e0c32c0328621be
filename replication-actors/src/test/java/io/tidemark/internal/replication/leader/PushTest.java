package io.tidemark.internal.replication.leader;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import io.tidemark.common.Acks;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.metadata.TimestampRules;
import io.tidemark.internal.partition.ScenarioBatches;
import io.tidemark.internal.partition.model.ReplicaInput;
import io.tidemark.internal.partition.model.ReplicaTopicConfig;
import io.tidemark.internal.protocol.replica.FetchRequest;
import io.tidemark.internal.protocol.replica.FetchResponse;
import io.tidemark.internal.protocol.replica.ListOffsetsRequest;
import io.tidemark.internal.protocol.replica.ProduceRequest;
import io.tidemark.internal.protocol.replica.PushHighWatermarkRequest;
import io.tidemark.internal.replication.ReplicaScenario;
import io.tidemark.internal.replication.ReplicaScenario.Packet;
import io.tidemark.internal.replication.ReplicaSettings;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The leader of an internal topic does not wait for fetches. */
class PushTest {
  private static final ReplicaTopicConfig INTERNAL_TOPIC =
      new ReplicaTopicConfig(
          /* minInsyncReplicas= */ 2,
          /* maxBatchBytes= */ 1 << 20,
          /* retentionBytes= */ -1,
          /* retentionMs= */ -1,
          TimestampRules.withFutureLimit(-1),
          /* internal= */ true,
          /* compaction= */ null);

  private final ReplicaScenario cluster = new ReplicaScenario(1, 2).withTopicConfig(INTERNAL_TOPIC);

  @BeforeEach
  void commitFirstRecord() {
    cluster.elect(/* leader= */ 1, /* leaderEpoch= */ 1, /* isr...= */ 1, 2);
    cluster.settle();
    append("first");
    cluster.settle();
  }

  @AfterEach
  void nothingIsReported() {
    assertEquals(List.of(), cluster.replica(2).warnings);
  }

  private long append(String value) {
    long token = cluster.produce(1, Acks.ALL, ScenarioBatches.batch(value), true);
    cluster.completeWrite(1);
    return token;
  }

  private static int bytesOf(Packet packet) {
    return packet.input() instanceof ReplicaInput.ResponseReceived it
            && it.response() instanceof FetchResponse fetched
        ? fetched.sizeInBytes()
        : 0;
  }

  private Packet appendAndIntercept(String value) {
    append(value);
    return cluster.intercept(it -> bytesOf(it) > 0);
  }

  private long committed(int replica) {
    return cluster.replica(replica).core.highWatermark();
  }

  @Test
  void each_append_is_pushed_to_the_follower_immediately_and_only_once() {
    List<Packet> pushes =
        List.of(appendAndIntercept("a"), appendAndIntercept("b"), appendAndIntercept("c"));
    cluster.onSend = it -> assertEquals(0, bytesOf(it));
    for (int i = 0; i < pushes.size(); i++) {
      cluster.deliver(pushes.get(i));
      cluster.runUntilIdle();
      assertEquals(2 + i, committed(1));
    }
  }

  @Test
  void pushes_that_wait_for_the_disk_become_one_write_and_duplicates_are_dropped() {
    for (String value : List.of("a", "b", "c")) {
      Packet push = appendAndIntercept(value);
      cluster.deliver(push);
      cluster.deliver(push);
    }
    cluster.completeWrite(2);
    assertEquals(2, cluster.network.peekLast().follower().ackOffset());
    cluster.completeWrite(2);
    assertEquals(4, cluster.network.peekLast().follower().ackOffset());
  }

  @Test
  void a_follower_fetches_at_once_when_it_detects_a_lost_push() {
    append("a");
    appendAndIntercept("b");
    append("c");
    cluster.runUntilIdle();
    assertEquals(4, committed(1));
  }

  @Test
  void a_lost_last_push_is_sent_again_after_a_pause() {
    cluster.deliver(appendAndIntercept("a"));
    appendAndIntercept("b");
    cluster.runUntilIdle();
    assertEquals(2, committed(1));
    cluster.advanceMs(PushWindow.RESEND_MS);
    cluster.runUntilIdle();
    assertEquals(3, committed(1));
  }

  @Test
  void a_push_of_an_earlier_epoch_is_ignored() {
    cluster.deliver(appendAndIntercept("a"));
    cluster.completeWrite(2);
    Packet late = appendAndIntercept("b");
    cluster.elect(/* leader= */ 1, /* leaderEpoch= */ 2, /* isr...= */ 1, 2);
    cluster.network.clear();
    cluster.deliver(late);
    cluster.runUntilIdle();
    assertEquals(2, cluster.replica(2).core.log().endOffset());
  }

  @Test
  void unacknowledged_pushes_are_limited_to_the_maximum_fetch_size() {
    for (int i = 0; i < 10; i++) {
      append("x".repeat(300_000));
    }
    assertEquals(1 + 3, cluster.network.size());
    cluster.runUntilIdle();
    assertEquals(11, committed(1));
  }

  @Test
  void a_follower_that_is_always_some_pushes_behind_stays_in_sync() {
    List<Packet> underWay = new ArrayList<>();
    for (int i = 0; i < 1_000; i++) {
      underWay.add(appendAndIntercept("a"));
      if (underWay.size() > 3) {
        cluster.deliver(underWay.remove(0));
      }
      cluster.runUntilIdle();
      cluster.advanceMs(50);
    }
    assertEquals(List.of(1, 2), cluster.state().isr());
  }

  @Test
  void a_latest_offset_request_sends_the_high_watermark_to_the_follower_at_once() {
    for (int end = 2; end < 5; end++) {
      append("a");
      cluster.runUntilIdle();
      cluster.latestOffset(1);
      assertEquals(end, committed(2));
    }
  }

  @Test
  void a_batch_with_an_expected_offset_is_rejected_until_the_log_ends_at_that_offset() {
    ProduceRequest second =
        new ProduceRequest(ReplicaScenario.PARTITION, Acks.ALL, ScenarioBatches.batch("b"))
            .withExpectedOffset(2);
    assertEquals(
        ErrorCode.NOT_ENOUGH_REPLICAS,
        cluster.errorOf(cluster.sendRequest(1, second, /* internal= */ true)));
    append("a");
    long retry = cluster.sendRequest(1, second, /* internal= */ true);
    cluster.runUntilIdle();
    assertEquals(2, cluster.produceResponse(retry).baseOffset());
  }

  @Test
  void
      on_a_slow_network_leadership_checks_overlap_and_an_earlier_check_confirms_no_later_request() {
    cluster.requestOffset(1, ListOffsetsRequest.Position.LATEST, -1);
    cluster.advanceMs(20);
    cluster.runUntilIdle();
    long first = cluster.requestOffset(1, ListOffsetsRequest.Position.LATEST, -1);
    cluster.advanceMs(5);
    long second = cluster.requestOffset(1, ListOffsetsRequest.Position.LATEST, -1);
    assertEquals(2, cluster.network.size());

    cluster.network.removeLast();
    cluster.runUntilIdle();
    assertEquals(ErrorCode.NONE, cluster.errorOf(first));
    assertNull(cluster.listOffsetsResponse(second));

    cluster.advanceMs(5);
    cluster.latestOffset(1);
    assertEquals(ErrorCode.NONE, cluster.errorOf(second));
  }

  @Test
  void the_high_watermark_is_pushed_on_request_but_not_for_a_lookup_of_the_earliest_offset() {
    append("second");
    cluster.runUntilIdle();
    // The follower has just received a high watermark, so the next update is not due yet.
    append("third");
    cluster.runUntilIdle();

    cluster.requestOffset(1, ListOffsetsRequest.Position.EARLIEST, -1);
    cluster.runUntilIdle();
    assertEquals(2, cluster.replica(2).highWatermark());

    cluster.sendRequest(1, new PushHighWatermarkRequest(ReplicaScenario.PARTITION));
    cluster.runUntilIdle();
    assertEquals(3, cluster.replica(2).highWatermark());
  }

  /** Fetches from the follower's high watermark, as the standby on its node does. */
  private long fetchAsStandby(int minBytes) {
    var request =
        FetchRequest.forConsumer(
            ReplicaScenario.PARTITION,
            /* leaderEpoch= */ -1,
            committed(2),
            /* maxWaitMs= */ 250,
            /* maxBytes= */ 1 << 20);
    return cluster.sendRequest(2, request.withMinBytes(minBytes), /* internal= */ true);
  }

  private void appendAndWait(String value) {
    append(value);
    cluster.runUntilIdle();
    cluster.advanceMs(20);
    cluster.runUntilIdle();
  }

  @Test
  void an_append_takes_one_push_and_one_fetch_while_the_standby_waits_for_a_batch() {
    appendAndWait("second");
    long batch = fetchAsStandby(/* minBytes= */ 1_000);
    List<Packet> sent = new ArrayList<>();
    cluster.onSend = sent::add;

    List.of("a", "b", "c").forEach(this::appendAndWait);

    assertEquals(3, sent.stream().filter(packet -> packet.isRequest(FetchRequest.class)).count());
    assertNull(cluster.fetchResponse(batch));

    appendAndWait("d".repeat(1_000));
    assertEquals(5, cluster.fetchResponse(batch).highWatermark());
  }

  @Test
  void
      a_standby_that_starts_to_wait_for_the_next_record_gets_the_postponed_high_watermark_at_once() {
    appendAndWait("second");
    appendAndWait("third");
    assertEquals(2, committed(2));

    long next = fetchAsStandby(/* minBytes= */ 1);
    cluster.runUntilIdle();

    assertEquals(3, cluster.fetchResponse(next).highWatermark());
  }

  @Test
  void a_standby_that_has_long_waited_for_the_next_record_gets_its_commit_promptly() {
    appendAndWait("second");
    cluster.settle();
    fetchAsStandby(/* minBytes= */ 1);
    cluster.advanceMs(200);
    appendAndWait("third");
    long next = fetchAsStandby(/* minBytes= */ 1);

    appendAndWait("fourth");

    assertEquals(4, cluster.fetchResponse(next).highWatermark());
  }

  @Test
  void a_raised_minimum_fetch_size_does_not_delay_the_commits_of_an_internal_topic() {
    ReplicaSettings defaults = ReplicaSettings.DEFAULT;
    var settings =
        new ReplicaSettings(
            defaults.fetchMaxBytes(),
            defaults.fetchMaxWaitMs(),
            /* fetchMinBytes= */ 10_000,
            defaults.lagTimeMaxMs(),
            defaults.requestTimeoutMs(),
            defaults.retryBackoffMs(),
            defaults.pendingMaxBytes(),
            defaults.retentionCheckMs(),
            /* slowFollowerTimeMaxMs= */ Integer.MAX_VALUE,
            /* flushTimeMaxMs= */ Integer.MAX_VALUE);
    ReplicaScenario partition = new ReplicaScenario(settings, 1, 2).withTopicConfig(INTERNAL_TOPIC);
    partition.elect(/* leader= */ 1, /* leaderEpoch= */ 1, /* isr...= */ 1, 2);
    partition.settle();

    for (String value : List.of("first", "second")) {
      partition.produce(1, Acks.ALL, ScenarioBatches.batch(value), /* internal= */ true);
      partition.runUntilIdle();
    }

    assertEquals(2, partition.replica(1).highWatermark());
  }
}
