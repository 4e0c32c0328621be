package io.tidemark.client.internal.core.consumer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import java.time.Duration;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class HandlerRetryPolicyTest {
  @Test
  void the_backoff_doubles_up_to_a_minute() {
    var policy = new HandlerRetryPolicy(Integer.MAX_VALUE, Duration.ofSeconds(10));

    assertThat(Stream.of(1, 2, 3, 4, 65).map(it -> policy.backoffAfter(it).toSeconds()))
        .containsExactly(10L, 20L, 40L, 60L, 60L);
  }

  @Test
  void no_attempt_and_a_backoff_out_of_range_are_rejected() {
    assertThatIllegalArgumentException().isThrownBy(() -> new HandlerRetryPolicy(0, Duration.ZERO));
    assertThatIllegalArgumentException()
        .isThrownBy(() -> new HandlerRetryPolicy(1, Duration.ofSeconds(-1)));
    assertThatIllegalArgumentException()
        .isThrownBy(() -> new HandlerRetryPolicy(1, Duration.ofSeconds(61)));
  }

  @Test
  void an_error_among_the_causes_is_not_blamed_on_the_record_and_a_cycle_of_causes_ends() {
    var first = new IllegalStateException();
    first.initCause(new IllegalArgumentException(first));

    assertThat(HandlerRetryPolicy.mayBeCausedByRecord(first)).isTrue();
    assertThat(HandlerRetryPolicy.mayBeCausedByRecord(new Exception(new OutOfMemoryError())))
        .isFalse();
  }
}
