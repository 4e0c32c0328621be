package io.tidemark.retry;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class RetryTest {
  @Test
  void a_wait_doubles_up_to_its_limit_and_starts_again_after_a_reset() {
    Backoff backoff = new Backoff(3, 13);

    assertEquals(List.of(3L, 6L, 12L, 13L, 13L), Stream.generate(backoff::next).limit(5).toList());
    backoff.reset();
    assertEquals(3, backoff.next());
  }
}
