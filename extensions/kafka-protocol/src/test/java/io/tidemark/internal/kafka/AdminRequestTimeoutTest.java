package io.tidemark.internal.kafka;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.message.CreateTopicsRequestData;
import org.apache.kafka.common.message.CreateTopicsResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.CreateTopicsRequest;
import org.apache.kafka.common.requests.CreateTopicsResponse;
import org.junit.jupiter.api.Test;

class AdminRequestTimeoutTest {
  private static final AbstractResponse RESULT =
      new CreateTopicsResponse(new CreateTopicsResponseData());

  private final ManualTimers timers = new ManualTimers();
  private final List<AbstractResponse> responses = new ArrayList<>();

  private AdminRequestTimeout start(int timeoutMs) {
    var data = new CreateTopicsRequestData().setTimeoutMs(timeoutMs);
    data.topics().add(new CreateTopicsRequestData.CreatableTopic().setName("orders"));
    return AdminRequestTimeout.start(
        new CreateTopicsRequest(data, (short) 7), timers.broker(), responses::add);
  }

  @Test
  void a_request_without_a_result_times_out_and_its_late_result_is_dropped() {
    AdminRequestTimeout timeout = start(250);
    assertThat(timers.delays()).containsExactly(Duration.ofMillis(250));

    timers.runAll();
    timeout.respond(RESULT);

    assertThat(timeout.hasExpired()).isTrue();
    assertThat(responses)
        .extracting(AbstractResponse::errorCounts)
        .containsExactly(Map.of(Errors.REQUEST_TIMED_OUT, 1));
  }

  @Test
  void a_result_cancels_the_timer() {
    start(250).respond(RESULT);

    assertThat(responses).containsExactly(RESULT);
    assertThat(timers.delays()).isEmpty();
  }

  @Test
  void a_timeout_of_zero_sets_no_limit() {
    assertThat(start(0).hasExpired()).isFalse();
    assertThat(timers.delays()).isEmpty();
  }
}
