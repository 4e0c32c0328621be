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
  void each_error_code_matches_kafka_by_name_and_number_or_is_in_the_tidemark_range() {
    Map<String, Errors> kafka = Stream.of(Errors.values()).collect(toMap(Errors::name, identity()));

    for (ErrorCode error : ErrorCode.values()) {
      if (error.code() < ErrorCode.FIRST_TIDEMARK_CODE) {
        assertEquals(kafka.get(error.name()).code(), error.code(), error.name());
      } else {
        assertEquals(null, kafka.get(error.name()), error.name());
      }
    }
  }

  @Test
  void error_codes_are_looked_up_by_number_and_an_unknown_number_maps_to_unknown_server_error() {
    for (ErrorCode error : ErrorCode.values()) {
      assertEquals(error, ErrorCode.of(error.code()));
    }
    assertEquals(ErrorCode.UNKNOWN_SERVER_ERROR, ErrorCode.of((short) 31_000));
  }
}
