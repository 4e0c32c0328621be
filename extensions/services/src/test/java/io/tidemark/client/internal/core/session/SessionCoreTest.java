package io.tidemark.client.internal.core.session;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.protocol.LengthPrefixedList;
import io.tidemark.internal.protocol.OperationKind;
import io.tidemark.internal.protocol.metadata.PartitionState;
import io.tidemark.internal.protocol.replica.SessionRequest;
import io.tidemark.internal.protocol.replica.SessionRequest.OpenSession;
import io.tidemark.internal.protocol.replica.SessionRequest.RunCommands;
import io.tidemark.internal.protocol.replica.SessionRequest.RunQueries;
import io.tidemark.internal.protocol.replica.SessionResponse;
import io.tidemark.internal.protocol.replica.SessionResponse.Opened;
import io.tidemark.internal.protocol.replica.SessionResponse.Replied;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/** What a caller is told when its call cannot work. The simulator checks order and retries. */
class SessionCoreTest implements SessionCore.Port, SessionOperation.Callback {
  private static final long SECOND = 1_000_000_000;
  private static final PartitionState ONLY_ON_BROKER_1 =
      new PartitionState(
          List.of(1),
          /* isr= */ List.of(1),
          /* elr= */ List.of(),
          /* leader= */ 1,
          0,
          0,
          /* recovering= */ false);

  private final SessionCore core =
      new SessionCore(new SessionCore.Setup("counters", -1, 1, 60 * SECOND), this);
  private final Deque<Request> requests = new ArrayDeque<>();
  private final List<String> failures = new ArrayList<>();

  private long now;
  private int replies;
  private int lookups;
  private boolean isAbandoned;

  private record Request(long id, SessionRequest request, long sentAtNanos) {}

  private void described(UUID id) {

    core.handleMetadata(
        new SessionCore.MetadataResponse(
            ErrorCode.NONE, id, 1_000, id == null ? List.of() : List.of(ONLY_ON_BROKER_1)),
        0);
  }

  private void read(int partition) {
    core.submit(
        new SessionOperation(
            OperationKind.READ, count -> partition, LengthPrefixedList.EMPTY, 0, SECOND, this),
        0);
    core.flush(0);
  }

  @Test
  void a_request_for_a_nonexistent_partition_fails_without_affecting_other_requests() {
    read(1);
    read(0);

    described(new UUID(1, 1));

    assertEquals(
        List.of("topic 'counters' has 1 partitions, but the request is for partition 1"), failures);
    assertEquals(1, requests.size());
  }

  @Test
  void a_requests_timeout_starts_only_when_the_cluster_restore_ends() {
    read(0);

    core.extendTimeoutsDuringRestore(100 * SECOND);
    core.handleTimePassed(100 * SECOND);
    assertEquals(List.of(), failures);

    core.handleTimePassed(101 * SECOND);
    assertEquals(1, failures.size());
  }

  @Test
  void topic_lookups_and_retries_back_off_while_a_state_machine_type_is_starting() {
    core.submit(
        new SessionOperation(
            OperationKind.COMMAND, count -> 0, ByteBuffer.allocate(1), 0, 60 * SECOND, this),
        0);
    for (; now < 10 * SECOND; now += SECOND / 50) {
      core.handleTimePassed(now);
    }
    assertThat(lookups).as(lookups + " lookups").isLessThan(50);

    described(new UUID(1, 1));
    int rejected = 0;
    for (; now < 20 * SECOND; now += SECOND / 50) {
      for (; !requests.isEmpty(); rejected++) {
        core.handleResponse(
            requests.remove().id(),
            SessionResponse.failed(ErrorCode.COORDINATOR_LOAD_IN_PROGRESS, ""),
            now);
      }
      core.handleTimePassed(now);
    }
    assertThat(rejected).as(rejected + " requests").isGreaterThan(20).isLessThan(50);
  }

  @Test
  void a_paused_client_sends_its_requests_only_after_it_is_resumed() {
    described(new UUID(1, 1));
    core.setPaused(true);
    read(0);
    assertEquals(0, requests.size());

    core.setPaused(false);
    core.flush(0);
    assertEquals(1, requests.size());
  }

  @Test
  void an_idle_client_acknowledges_large_replies_soon_and_once() {
    described(new UUID(1, 1));
    core.submit(
        new SessionOperation(
            OperationKind.COMMAND, count -> 0, LengthPrefixedList.EMPTY, 0, SECOND, this),
        0);
    core.flush(0);
    core.handleResponse(requests.remove().id(), new Opened(1), 0);
    core.flush(0);
    core.handleResponse(
        requests.remove().id(), Replied.of(2, List.of(ByteBuffer.allocate(50_000))), 0);

    core.handleTimePassed(SECOND);
    assertEquals(1, ((RunCommands) requests.element().request()).acknowledgedBelow());

    core.handleResponse(requests.remove().id(), Replied.of(3, List.of()), SECOND);
    core.handleTimePassed(3 * SECOND);
    assertEquals(0, requests.size());
  }

  @Test
  void the_timeout_error_says_that_the_topic_was_removed_while_the_request_was_pending() {
    described(new UUID(1, 1));
    read(0);

    described(null);
    core.handleTimePassed(SECOND);

    assertTrue(failures.get(0).contains("topic 'counters' was removed"), failures::toString);
  }

  @Test
  void commands_succeed_again_after_an_outage_although_older_ones_time_out_faster_than_a_commit() {
    described(new UUID(1, 1));
    long tick = SECOND / 10;
    for (now = 0; now < 20 * SECOND; now += tick) {
      while (!requests.isEmpty() && requests.peek().sentAtNanos() + 3 * tick <= now) {
        Request next = requests.remove();
        if (next.request() instanceof OpenSession) {
          core.handleResponse(next.id(), new Opened(1), now);
        } else if (now > 5 * SECOND) {
          core.handleResponse(next.id(), new Replied(1, next.request().payload()), now);
        }
      }
      core.submit(
          new SessionOperation(
              OperationKind.COMMAND, count -> 0, ByteBuffer.allocate(1), 0, 2 * SECOND, this),
          now);
      core.handleTimePassed(now);
      core.flush(now);
    }

    assertThat(replies).as(replies + " of 200 commands have succeeded").isGreaterThan(140);
  }

  @Test
  void a_watch_beyond_the_limit_is_rejected_and_pending_watches_do_not_delay_a_read() {
    described(new UUID(1, 1));
    for (int i = 0; i <= SessionRequest.MAX_WATCHES; i++) {
      core.submit(
          new SessionOperation(
              OperationKind.WATCH, count -> 0, LengthPrefixedList.EMPTY, 0, SECOND, this),
          0);
    }
    core.submit(
        new SessionOperation(
            OperationKind.WATCH, count -> 0, LengthPrefixedList.EMPTY, 7, SECOND, this),
        0);
    core.flush(0);

    read(0);

    assertEquals(List.of(SessionRequest.TOO_MANY_WATCHES), failures);
    assertThat(requests.getLast().request()).isInstanceOf(RunQueries.class);
    assertThat(requests.size()).as(requests.size() + " requests").isLessThan(1_000);
  }

  @Test
  void a_command_that_its_caller_has_abandoned_is_sent_with_an_expired_timeout() {
    described(new UUID(1, 1));
    core.submit(
        new SessionOperation(
            OperationKind.COMMAND, count -> 0, LengthPrefixedList.EMPTY, 0, SECOND, this),
        0);
    core.flush(0);

    isAbandoned = true;
    core.handleResponse(requests.remove().id(), new Opened(1), 0);
    core.flush(0);

    assertTrue(((RunCommands) requests.remove().request()).timesLeft().hasExpired(0, 0));
  }

  @Override
  public boolean isAbandoned() {
    return isAbandoned;
  }

  @Override
  public void send(int broker, long requestId, SessionRequest request) {
    requests.add(new Request(requestId, request, now));
  }

  @Override
  public void requestMetadata() {
    lookups++;
  }

  @Override
  public void updateSeenOffset(int partition, int partitions, long position) {}

  @Override
  public void onReply(ByteBuffer reply, long position) {
    replies++;
  }

  @Override
  public void onFailure(ErrorCode error, boolean outcomeUnknown, String reason) {
    failures.add(reason);
  }
}
