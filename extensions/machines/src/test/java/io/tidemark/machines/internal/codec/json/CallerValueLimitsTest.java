package io.tidemark.machines.internal.codec.json;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.ByteBuffer;
import java.util.List;
import org.junit.jupiter.api.Test;

class CallerValueLimitsTest {
  @Test
  void json_may_be_nested_100_levels_deep_but_not_101_at_any_position_in_a_buffer() {
    for (String opening : List.of("[", "{", "{\"é\":", "[ ")) {
      for (int spaces = 0; spaces < 2 * Long.BYTES; spaces++) {
        String deepest = " ".repeat(spaces) + opening.repeat(100);

        assertThatCode(() -> checkDepth(deepest)).doesNotThrowAnyException();
        assertThatThrownBy(() -> checkDepth(deepest + opening))
            .hasMessageContaining("more than 100 levels");
        assertThatThrownBy(() -> checkDepth(deepest + opening + " ".repeat(Long.BYTES)))
            .hasMessageContaining("more than 100 levels");
      }
    }
  }

  @Test
  void closed_arrays_and_brackets_in_strings_do_not_count_towards_the_nesting_depth() {
    String json = "[" + "[],".repeat(200) + "\"\\\"" + "[".repeat(200) + "\"]";

    assertThatCode(() -> checkDepth(json)).doesNotThrowAnyException();
  }

  /** Checks JSON that begins in the middle of a buffer, as the command in a request does. */
  private static void checkDepth(String json) {
    CallerValueLimits.checkDepth(ByteBuffer.wrap(("[[[" + json).getBytes(UTF_8)).position(3));
  }
}
