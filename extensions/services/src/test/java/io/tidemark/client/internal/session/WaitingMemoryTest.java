package io.tidemark.client.internal.session;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.client.internal.core.session.SessionOperation;
import io.tidemark.internal.memory.MemoryBudget;
import io.tidemark.internal.memory.MemoryCategory;
import io.tidemark.internal.protocol.OperationKind;
import java.nio.ByteBuffer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class WaitingMemoryTest {
  private static final ByteBuffer BODY = ByteBuffer.allocate(10_000);

  private final MemoryBudget memory = new MemoryBudget(64 << 20);

  /** Returns how many calls found room. */
  private static int fill(OperationMemoryLimiter calls, OperationKind kind, int partition) {
    SessionOperation call =
        new SessionOperation(
            kind,
            count -> partition,
            BODY,
            /* position= */ 0,
            /* timeoutNanos= */ 1,
            /* callback= */ null);
    int taken = 0;
    for (; calls.rejectionReason(call, calls.queueOf(call, 3)) == null; taken++) {
      calls.add(calls.queueOf(call, 3), OperationMemoryLimiter.sizeOf(call));
    }
    return taken;
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void a_full_read_queue_leaves_memory_for_commands_and_for_other_partitions(boolean isJournal) {
    OperationMemoryLimiter calls =
        new OperationMemoryLimiter(memory.open(MemoryCategory.WRITES, "a"), isJournal);

    assertThat(fill(calls, OperationKind.READ, 0)).isGreaterThan(500);
    assertThat(fill(calls, OperationKind.COMMAND, 0)).isGreaterThan(50);
    assertThat(fill(calls, OperationKind.COMMAND, 1)).isGreaterThan(5);
  }

  @Test
  void slow_callbacks_pause_new_requests_and_only_blocked_callbacks_cause_replies_to_be_dropped() {
    ReplyMemoryLimiter replies = new ReplyMemoryLimiter(memory.open(MemoryCategory.READS, "a"));
    replies.add(40 << 20);
    for (int i = 0; i < 2 * ReplyMemoryLimiter.MAX_PAUSE_TICKS; i++) {
      replies.tick();
      assertTrue(replies.shouldPauseSending() && !replies.isDropping());
      replies.remove(1_000);
    }

    for (int i = 0; i < 2 * ReplyMemoryLimiter.MAX_PAUSE_TICKS; i++) {
      replies.tick();
    }
    assertTrue(!replies.shouldPauseSending() && replies.isDropping());

    replies.remove(39 << 20);
    assertFalse(replies.shouldPauseSending() || replies.isDropping());
  }
}
