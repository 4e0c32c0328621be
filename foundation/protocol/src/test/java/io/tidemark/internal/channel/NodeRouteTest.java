package io.tidemark.internal.channel;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import akka.actor.testkit.typed.javadsl.TestInbox;
import io.tidemark.common.Acks;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.replica.ProduceRequest;
import io.tidemark.internal.wire.ReplicaMessage;
import io.tidemark.internal.wire.ReplicaMessage.Ask;
import io.tidemark.internal.wire.ReplicaMessage.Located;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class NodeRouteTest implements NodeRoute.Network {
  private static final long SECOND = 1_000_000_000;
  private static final int PORT = 7;

  private final TestInbox<ReplicaMessage> replicas = TestInbox.create();
  private final List<Ask> byConnection = new ArrayList<>();
  private long now;
  private int lookups;
  private int connects;
  private boolean isTimerScheduled;
  private final NodeRoute route = new NodeRoute(this);

  @Override
  public long now() {
    return now;
  }

  @Override
  public void lookUp(NodeRoute requester) {
    lookups++;
  }

  @Override
  public void connect(int port) {
    connects++;
  }

  @Override
  public void scheduleTick(NodeRoute requester) {
    assertFalse(isTimerScheduled, "one timer at a time");
    isTimerScheduled = true;
  }

  private void advanceNanos(long nanos) {
    for (long until = now + nanos; now < until; ) {
      now += NodeRoute.LOOKUP_INTERVAL_NANOS;
      if (isTimerScheduled) {
        isTimerScheduled = false;
        route.handleTimePassed();
      }
    }
  }

  /** Each for another partition. */
  private void sendRequests(int count, ByteBuffer records) {
    for (int i = 0; i < count; i++) {
      var request = new ProduceRequest(new PartitionId(new UUID(1, 1), i), Acks.ALL, records);
      route.sendRequest(new Ask(i, request, replicas.getRef().narrow()));
    }
  }

  private void sendRequests(int count) {
    sendRequests(count, ByteBuffer.allocate(0));
  }

  private static List<Long> idsOf(List<? extends ReplicaMessage> requests) {
    return requests.stream().map(it -> ((Ask) it).requestId()).toList();
  }

  private static List<Long> upTo(int count) {
    return LongStream.range(0, count).boxed().toList();
  }

  @Test
  void requests_for_10000_partitions_need_one_lookup_and_keep_their_order() {
    sendRequests(10_000);
    route.handleLocated(new Located(replicas.getRef(), PORT));
    route.handleConnected(byConnection::add);
    advanceNanos(60 * SECOND);

    assertEquals(upTo(10_000), idsOf(byConnection));
    assertEquals(List.of(1, 1), List.of(lookups, connects));
    assertFalse(isTimerScheduled);
  }

  @Test
  void a_silent_node_is_looked_up_five_times_a_second_until_its_requests_expire() {
    sendRequests(10_000);
    advanceNanos(60 * SECOND);
    route.handleConnected(byConnection::add);

    assertEquals(NodeRoute.QUEUE_TIMEOUT_NANOS / NodeRoute.LOOKUP_INTERVAL_NANOS, lookups);
    assertEquals(List.of(), byConnection);
  }

  @Test
  void waiting_requests_are_limited_in_bytes() {
    sendRequests(1_000, ByteBuffer.allocate(1 << 20));
    route.handleConnected(byConnection::add);

    assertEquals(upTo(63), idsOf(byConnection));
  }

  @Test
  void after_one_connect_timeout_requests_fall_back_to_artery_without_waiting_again() {
    sendRequests(3);
    route.handleLocated(new Located(replicas.getRef(), PORT));
    advanceNanos(SECOND);
    assertEquals(upTo(3), idsOf(replicas.getAllReceived()));

    route.handleLocated(new Located(replicas.getRef(), PORT));
    sendRequests(2);

    assertEquals(upTo(2), idsOf(replicas.getAllReceived()));
    assertEquals(2, connects);
  }

  @Test
  void without_a_connection_requests_wait_for_a_lookup_instead_of_using_an_expired_actor_ref() {
    TestInbox<ReplicaMessage> restarted = TestInbox.create();
    route.handleLocated(new Located(replicas.getRef(), 0));
    advanceNanos(NodeRoute.RECEIVER_TTL_NANOS);

    sendRequests(3);
    route.handleLocated(new Located(restarted.getRef(), 0));

    assertFalse(replicas.hasMessages());
    assertEquals(upTo(3), idsOf(restarted.getAllReceived()));
  }

  @Test
  void after_the_loss_of_a_connection_requests_wait_for_the_next_lookup() {
    route.handleLocated(new Located(replicas.getRef(), PORT));
    route.handleConnected(byConnection::add);
    route.handleDisconnected();

    sendRequests(3);

    assertFalse(replicas.hasMessages());
    assertEquals(1, lookups);
  }

  @Test
  void a_request_too_large_for_a_frame_falls_back_to_artery_without_delaying_other_requests() {
    route.handleConnected(request -> request.requestId() != 0 && byConnection.add(request));

    sendRequests(3);
    route.handleLocated(new Located(replicas.getRef(), PORT));

    assertEquals(List.of(1L, 2L), idsOf(byConnection));
    assertEquals(List.of(0L), idsOf(replicas.getAllReceived()));
  }
}
