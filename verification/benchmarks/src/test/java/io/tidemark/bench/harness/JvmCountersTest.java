package io.tidemark.bench.harness;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Test;

class JvmCountersTest {
  private static final int ARRAY_BYTES = 32 << 20;

  @Test
  void allocations_of_a_thread_that_ends_between_two_readings_are_counted() throws Exception {
    AtomicReference<byte[]> array = new AtomicReference<>();
    Thread allocator = new Thread(() -> array.set(new byte[ARRAY_BYTES]));
    long before = JvmCounters.now().allocatedBytes();

    allocator.start();
    allocator.join();

    assertThat(JvmCounters.now().allocatedBytes() - before).isGreaterThanOrEqualTo(ARRAY_BYTES);
  }
}
