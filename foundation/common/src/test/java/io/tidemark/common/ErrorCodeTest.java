package io.tidemark.common;

import static java.util.function.Function.identity;
import static java.util.stream.Collectors.toMap;
import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.Map;
import java.util.stream.Stream;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;

class ErrorCodeTest {

  @Test
  void an_error_has_kafkas_name_and_number_or_a_number_that_kafka_does_not_use() {
    Map<String, Errors> kafka = Stream.of(Errors.values()).collect(toMap(Errors::name, identity()));

    for (ErrorCode error : ErrorCode.values()) {
      if (error.code() < ErrorCode.OWN_CODES) {
        assertEquals(kafka.get(error.name()).code(), error.code(), error.name());
      } else {
        assertEquals(null, kafka.get(error.name()), error.name());
      }
    }
  }

  @Test
  void an_error_is_found_by_its_number() {
    for (ErrorCode error : ErrorCode.values()) {
      assertEquals(error, ErrorCode.of(error.code()));
    }
    assertEquals(ErrorCode.UNKNOWN_SERVER_ERROR, ErrorCode.of((short) 31_000));
  }
}
