package io.tidemark.internal.backup.archive.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class ParallelRequestsTest {
  private static final List<Integer> ITEMS = IntStream.range(0, 1_000).boxed().toList();

  private final AtomicInteger threads = new AtomicInteger();
  private final ParallelRequests parallel =
      ParallelRequests.on(
          work -> {
            threads.incrementAndGet();
            new Thread(work).start();
          });

  private static void await(CountDownLatch latch) {
    assertTrue(assertDoesNotThrow(() -> latch.await(1, TimeUnit.MINUTES)));
  }

  @Test
  void exactly_the_maximum_number_of_items_run_at_once_and_the_results_keep_their_order() {
    CountDownLatch together = new CountDownLatch(ParallelRequests.MAX_IN_FLIGHT);

    List<Integer> results =
        parallel.map(
            ITEMS,
            item -> {
              together.countDown();
              await(together);
              return item;
            });

    assertEquals(ITEMS, results);
    assertEquals(ParallelRequests.MAX_IN_FLIGHT - 1, threads.get());
  }

  @Test
  void a_failure_is_thrown_as_it_is_and_no_further_item_starts() {
    ObjectStoreException failure = new ObjectStoreException("denied", null);
    AtomicInteger started = new AtomicInteger();

    assertThatThrownBy(
            () ->
                parallel.forEach(
                    ITEMS,
                    _ -> {
                      started.incrementAndGet();
                      throw failure;
                    }))
        .isSameAs(failure);
    assertThat(started.get()).isLessThanOrEqualTo(ParallelRequests.MAX_IN_FLIGHT);
  }
}
