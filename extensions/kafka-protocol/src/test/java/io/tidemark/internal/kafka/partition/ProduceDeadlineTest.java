package io.tidemark.internal.kafka.partition;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidemark.internal.kafka.ManualTimers;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.kafka.common.message.ProduceResponseData.PartitionProduceResponse;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;

class ProduceDeadlineTest {
  private final ManualTimers timers = new ManualTimers();
  private final PartitionProduceResponse quick = new PartitionProduceResponse();
  private final PartitionProduceResponse slow = new PartitionProduceResponse();
  private final AtomicInteger responses = new AtomicInteger();
  private final ProduceDeadline deadline =
      new ProduceDeadline(List.of(quick, slow), responses::incrementAndGet);

  @Test
  void a_timeout_fails_only_the_pending_partitions_and_a_late_result_changes_nothing() {
    deadline.expireAfter(Duration.ofSeconds(1), timers.broker());
    deadline.complete(quick, () -> quick.setBaseOffset(5));
    assertThat(responses).hasValue(0);

    timers.runAll();
    deadline.complete(slow, () -> slow.setBaseOffset(7));

    assertThat(responses).hasValue(1);
    assertThat(quick).isEqualTo(new PartitionProduceResponse().setBaseOffset(5));
    assertThat(slow.errorCode()).isEqualTo(Errors.REQUEST_TIMED_OUT.code());
    assertThat(slow.baseOffset()).isEqualTo(-1);
  }

  @Test
  void the_last_result_completes_the_response_and_cancels_the_timer() {
    deadline.expireAfter(Duration.ofSeconds(1), timers.broker());

    deadline.complete(quick, () -> {});
    deadline.complete(slow, () -> {});

    assertThat(responses).hasValue(1);
    assertThat(timers.delays()).isEmpty();
  }
}
