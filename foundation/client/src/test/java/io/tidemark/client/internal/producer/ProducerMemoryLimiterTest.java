package io.tidemark.client.internal.producer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.client.internal.core.producer.BufferShares;
import io.tidemark.client.internal.core.producer.BufferShares.Destination;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

class ProducerMemoryLimiterTest {
  private final ProducerMemoryLimiter memory =
      new ProducerMemoryLimiter(100, /* hasShares= */ false);
  private final Destination destination = new Destination("orders", 0, 1);

  private CompletableFuture<Boolean> reserve(long bytes) {
    return memory
        .reserve(bytes, () -> destination)
        .thenApply(account -> account != BufferShares.NO_ROOM)
        .toCompletableFuture();
  }

  @Test
  void memory_is_reserved_only_if_the_request_fits() {
    assertTrue(memory.tryReserveCommon(60));
    assertFalse(memory.tryReserveCommon(41));
    assertTrue(memory.tryReserveCommon(40));
    assertEquals(100, memory.usedBytes());
  }

  @Test
  void waiting_requests_are_served_in_order_and_before_new_ones() {
    memory.tryReserveCommon(100);
    CompletableFuture<Boolean> large = reserve(90);
    CompletableFuture<Boolean> small = reserve(10);

    memory.release(50);
    assertFalse(large.isDone() || small.isDone());
    assertFalse(memory.tryReserveCommon(1));
    assertEquals(BufferShares.NO_ROOM, memory.tryReserve(1, destination));
    memory.release(50);

    assertTrue(large.getNow(false));
    assertTrue(small.getNow(false));
    assertEquals(100, memory.usedBytes());
  }

  @Test
  void a_closed_buffer_rejects_reservations_and_notifies_waiting_requests() {
    memory.tryReserveCommon(100);
    CompletableFuture<Boolean> waiting = reserve(10);

    CompletableFuture<Void> empty = memory.close().toCompletableFuture();

    assertFalse(waiting.getNow(true));
    assertFalse(reserve(1).getNow(true));
    assertFalse(empty.isDone());
    memory.release(100);
    assertTrue(empty.isDone());
    assertFalse(memory.tryReserveCommon(1));
  }

  @Test
  void an_empty_buffer_closes_at_once() {
    assertTrue(memory.close().toCompletableFuture().isDone());
  }

  @Test
  void concurrent_reservations_never_exceed_the_limit_and_all_complete() throws Exception {
    AtomicInteger inUse = new AtomicInteger();
    AtomicInteger most = new AtomicInteger();
    List<CompletableFuture<Void>> threads = new ArrayList<>();
    for (int t = 0; t < 4; t++) {
      threads.add(
          CompletableFuture.runAsync(
              () -> {
                for (int i = 0; i < 5_000; i++) {
                  reserve(30).orTimeout(30, TimeUnit.SECONDS).join();
                  most.accumulateAndGet(inUse.addAndGet(30), Math::max);
                  inUse.addAndGet(-30);
                  memory.release(30);
                }
              },
              command -> new Thread(command).start()));
    }

    CompletableFuture.allOf(threads.toArray(CompletableFuture[]::new)).get(60, TimeUnit.SECONDS);

    assertEquals(0, memory.usedBytes());
    assertThat(most.get()).as("at one time: " + most).isLessThanOrEqualTo(90);
  }
}
