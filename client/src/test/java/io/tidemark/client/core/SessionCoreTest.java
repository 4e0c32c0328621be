package io.tidemark.client.core;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.common.ErrorCode;
import io.tidemark.common.PartitionState;
import io.tidemark.protocol.Parts;
import io.tidemark.protocol.SessionRequest;
import io.tidemark.protocol.SessionRequest.Kind;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/** What a caller is told when its call cannot work. The simulator checks order and retries. */
class SessionCoreTest implements SessionCore.Port, SessionCall.Callback {
  private static final long SECOND = 1_000_000_000;

  private final SessionCore core =
      new SessionCore(new SessionCore.Setup("counters", -1, 1, 60 * SECOND), this);
  private final List<SessionRequest> sent = new ArrayList<>();
  private final List<String> failures = new ArrayList<>();

  private void described(UUID id) {
    PartitionState state = new PartitionState(List.of(1), List.of(1), List.of(), 1, 0, 0, false);
    core.described(
        new SessionCore.Described(
            ErrorCode.NONE, id, 1_000, id == null ? List.of() : List.of(state)),
        0);
  }

  private void read(int partition) {
    core.submit(new SessionCall(Kind.READ, count -> partition, Parts.NONE, 0, SECOND, this), 0);
    core.flush(0);
  }

  @Test
  void a_call_to_a_partition_that_the_topic_lacks_fails_alone() {
    read(1);
    read(0);

    described(new UUID(1, 1));

    assertEquals(
        List.of("topic 'counters' has 1 partitions, but the call is for partition 1"), failures);
    assertEquals(1, sent.size());
  }

  @Test
  void a_time_out_says_that_the_topic_was_deleted() {
    described(new UUID(1, 1));
    read(0);

    described(null);
    core.timePassed(SECOND);

    assertTrue(failures.get(0).contains("topic 'counters' was deleted"), failures::toString);
  }

  @Override
  public void send(int broker, long requestId, SessionRequest request) {
    sent.add(request);
  }

  @Override
  public void describe() {}

  @Override
  public void seen(int partition, int partitions, long position) {}

  @Override
  public void replied(ByteBuffer reply, long position) {
    throw new AssertionError("no broker has answered");
  }

  @Override
  public void failed(ErrorCode error, boolean outcomeUnknown, String reason) {
    failures.add(reason);
  }
}
