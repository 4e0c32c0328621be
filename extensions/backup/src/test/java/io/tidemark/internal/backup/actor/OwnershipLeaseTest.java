package io.tidemark.internal.backup.actor;

import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.internal.backup.archive.store.ObjectStoreException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class OwnershipLeaseTest {
  private final AtomicLong nowMs = new AtomicLong();
  private final AtomicInteger checks = new AtomicInteger();
  private final OwnershipLease lease = new OwnershipLease(1_000, nowMs::get);

  @Test
  void the_lease_counts_from_the_beginning_of_a_slow_check() {
    lease.renew(() -> nowMs.set(999));
    lease.renew(checks::incrementAndGet);
    assertEquals(0, checks.get());

    nowMs.set(1_000);
    lease.renew(checks::incrementAndGet);
    assertEquals(1, checks.get());
  }

  @Test
  void a_thread_that_waits_for_a_check_shares_its_failure_and_a_later_call_checks_again() {
    ObjectStoreException fenced = new ObjectStoreException("fenced", null);
    CompletableFuture<Void> waiter = new CompletableFuture<>();
    Thread thread =
        new Thread(
            () ->
                waiter.completeAsync(
                    () -> {
                      lease.renew(checks::incrementAndGet);
                      return null;
                    },
                    Runnable::run));

    assertThatThrownBy(
            () ->
                lease.renew(
                    () -> {
                      thread.start();
                      await()
                          .atMost(Duration.ofMinutes(1))
                          .until(() -> thread.getState() == Thread.State.BLOCKED);
                      throw fenced;
                    }))
        .isSameAs(fenced);

    assertThatThrownBy(waiter::join).hasCause(fenced);
    assertEquals(0, checks.get());
    lease.renew(checks::incrementAndGet);
    assertEquals(1, checks.get());
  }
}
