package io.tidemark.internal.kafka.common;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidemark.common.ErrorCode;
import java.util.stream.Stream;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;

class KafkaErrorsTest {
  @Test
  void kafkas_clients_receive_only_error_numbers_that_kafka_defines() {
    assertThat(Stream.of(ErrorCode.values()).map(KafkaErrors::codeOf))
        .isSubsetOf(Stream.of(Errors.values()).map(Errors::code).toList());
  }
}
