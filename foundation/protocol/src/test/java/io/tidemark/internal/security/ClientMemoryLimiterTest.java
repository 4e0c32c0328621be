package io.tidemark.internal.security;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.internal.memory.MemoryBudget;
import io.tidemark.internal.memory.MemoryCategory;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class ClientMemoryLimiterTest {
  private record Held(String principal, AtomicLong bytes)
      implements ClientMemoryLimiter.Connection {
    @Override
    public long bufferedBytes() {
      return bytes.get();
    }

    @Override
    public void evict() {
      bytes.set(0);
    }
  }

  @Test
  void above_the_memory_limit_the_principal_that_buffers_the_most_loses_its_largest_connection() {
    ClientMemoryLimiter memory =
        new ClientMemoryLimiter(new MemoryBudget(0).open(MemoryCategory.REQUESTS, "port"), 100);
    List<Held> all =
        List.of(
            new Held("hoarder", new AtomicLong(30)),
            new Held("hoarder", new AtomicLong(35)),
            new Held("honest", new AtomicLong(50)));

    all.forEach(memory::handleBuffersChanged);

    assertEquals(List.of(30L, 0L, 50L), all.stream().map(Held::bufferedBytes).toList());
  }

  @Test
  void unread_responses_stop_only_the_connections_that_have_some_from_queueing_more() {
    ClientMemoryLimiter memory =
        new ClientMemoryLimiter(new MemoryBudget(0).open(MemoryCategory.REQUESTS, "port"), 8 << 20);

    memory.handleBuffersChanged(new Held("slow", new AtomicLong(4 << 20)));

    assertFalse(memory.hasRoomForResponse(1 << 20, /* unsentBytes= */ 4 << 20));
    assertTrue(memory.hasRoomForResponse(1 << 20, /* unsentBytes= */ 0));
  }

  @Test
  void a_principal_with_too_many_pending_request_bytes_is_blocked_but_other_principals_are_not() {
    ClientMemoryLimiter memory =
        new ClientMemoryLimiter(new MemoryBudget(0).open(MemoryCategory.REQUESTS, "port"), 200);

    memory.addRequestBytes("hoarder", 110);

    assertFalse(memory.acceptsRequests("hoarder"));
    assertTrue(memory.acceptsRequests("honest"));
  }
}
