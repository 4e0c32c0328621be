package io.tidemark.internal.kafka.common;

import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.apache.kafka.common.errors.InvalidRegularExpression;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class UntrustedRegexTest {
  @Test
  void usual_patterns_match() {
    assertTrue(UntrustedRegex.compile("[a-z]{1,249}\\.[a-z]{1,249}").test("shop.orders"));
    assertTrue(UntrustedRegex.compile("(?i)(eu|us){1,3}-\\d{4}").test("EU-2025"));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "((..........){100}){100}",
        "(..........){1,1000}",
        ".{1000}.{1000}.{1000}",
        ".{100}\\Q\\E{100}",
        "(?i)[\\x{42}-\\x{10400}]",
        "(?i)\u1c80"
      })
  void a_pattern_that_is_expensive_to_compile_is_rejected(String pattern) {
    assertThrows(InvalidRegularExpression.class, () -> UntrustedRegex.compile(pattern));
  }
}
