package io.tidemark.internal.broker.actor;

import static io.tidemark.internal.broker.actor.HeldRequests.MAX_BYTES;
import static io.tidemark.internal.broker.actor.HeldRequests.MAX_REQUESTS;
import static io.tidemark.internal.broker.actor.HeldRequests.MAX_WAIT_NANOS;
import static io.tidemark.internal.metadata.PartitionStateBuilder.partitionOn;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.common.Acks;
import io.tidemark.internal.broker.access.LeadershipWait;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.metadata.MetadataRecord.PartitionChanged;
import io.tidemark.internal.protocol.metadata.MetadataRecord.TopicCreated;
import io.tidemark.internal.protocol.replica.DescribeProducersRequest;
import io.tidemark.internal.protocol.replica.FetchRequest;
import io.tidemark.internal.protocol.replica.Fetcher;
import io.tidemark.internal.protocol.replica.ProduceRequest;
import io.tidemark.internal.protocol.replica.ReplicaRequest;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class HeldRequestsTest {
  private static final int SELF = 1;
  private static final int EPOCH = 3;
  private static final PartitionId PARTITION = new PartitionId(new UUID(7, 7), 0);

  private final List<String> passedOn = new ArrayList<>();
  private final Deque<Runnable> checks = new ArrayDeque<>();
  private MetadataImage image = MetadataImage.EMPTY;
  private int lastLedEpoch = EPOCH - 1;
  private long now;
  private final HeldRequests held =
      new HeldRequests(
          new LeadershipWait(SELF, _ -> lastLedEpoch, MAX_WAIT_NANOS, MAX_WAIT_NANOS),
          () -> image,
          () -> now,
          checks::add);

  private void createTopic(int leader) {
    var state = partitionOn(SELF, 2).leader(leader).leaderEpoch(EPOCH).build();
    image =
        image
            .apply(0, new TopicCreated("orders", PARTITION.topicId(), Map.of()))
            .apply(1, new PartitionChanged(PARTITION, state));
  }

  private boolean tryHold(String name, ReplicaRequest<?> request) {
    return held.tryHold(request, () -> passedOn.add(name));
  }

  private static ProduceRequest produce(int bytes) {
    return new ProduceRequest(PARTITION, -1, Acks.ALL, ByteBuffer.allocate(bytes), null);
  }

  private void startLeading() {
    lastLedEpoch = EPOCH;
    held.releaseIfReady(PARTITION);
  }

  @Test
  void a_produce_and_a_followers_fetch_wait_for_the_metadata_and_the_start_of_the_leader() {
    var follower = Fetcher.Follower.caughtUpTo(2, /* brokerEpoch= */ 0, /* offset= */ 0);
    assertTrue(tryHold("produce", produce(1)));
    createTopic(SELF);
    assertTrue(tryHold("fetch", FetchRequest.of(follower, PARTITION, EPOCH, 0, 0, 1)));
    checks.remove().run();
    assertEquals(List.of(), passedOn);

    startLeading();

    assertEquals(List.of("produce", "fetch"), passedOn);
    assertFalse(tryHold("later", produce(1)));
  }

  @Test
  void a_request_that_no_write_needs_is_not_held() {
    assertFalse(tryHold("describe", new DescribeProducersRequest(PARTITION)));
  }

  @Test
  void requests_stop_waiting_when_the_metadata_names_another_leader() {
    tryHold("early", produce(1));
    createTopic(/* leader= */ 2);

    checks.remove().run();

    assertEquals(List.of("early"), passedOn);
    assertFalse(tryHold("later", produce(1)));
  }

  @Test
  void a_request_is_passed_on_after_the_longest_wait_and_no_further_check_is_scheduled() {
    createTopic(SELF);
    tryHold("produce", produce(1));
    now += MAX_WAIT_NANOS - 1;
    checks.remove().run();
    assertEquals(List.of(), passedOn);

    now++;
    checks.remove().run();

    assertEquals(List.of("produce"), passedOn);
    assertTrue(checks.isEmpty());
  }

  @Test
  void a_request_for_a_leader_that_has_just_started_does_not_overtake_a_held_request() {
    createTopic(SELF);
    tryHold("first", produce(1));
    lastLedEpoch = EPOCH;

    assertTrue(tryHold("second", produce(1)));

    assertEquals(List.of("first", "second"), passedOn);
  }

  @Test
  void a_request_beyond_the_byte_limit_is_passed_on_at_once_behind_the_earlier_ones() {
    tryHold("first", produce(MAX_BYTES));
    assertEquals(List.of(), passedOn);

    tryHold("second", produce(1));
    tryHold("has room again", produce(MAX_BYTES));

    assertEquals(List.of("first", "second"), passedOn);
  }

  @Test
  void the_number_of_held_requests_is_limited() {
    for (int i = 0; i < MAX_REQUESTS + 2; i++) {
      tryHold("empty", produce(0));
    }

    assertEquals(MAX_REQUESTS + 1, passedOn.size());
  }

  @Test
  void a_handler_that_throws_affects_neither_the_replica_nor_other_requests() {
    createTopic(SELF);
    held.tryHold(
        produce(1),
        () -> {
          throw new IllegalStateException("on purpose");
        });
    tryHold("next", produce(1));

    startLeading();

    assertEquals(List.of("next"), passedOn);
  }
}
