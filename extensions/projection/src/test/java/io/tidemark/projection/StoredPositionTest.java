package io.tidemark.projection;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.tidemark.client.StartPosition;
import io.tidemark.client.TopicPartition;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class StoredPositionTest {
  private static final TopicPartition PARTITION = new TopicPartition("orders", 0);

  @ParameterizedTest
  @CsvSource({
    "41@3, 42, 3",
    "0@0, 1, 0",
    "41, 42, -1",
    "999999999999999999@999999999, 1000000000000000000, 999999999"
  })
  void reading_resumes_after_the_stored_position(String stored, long next, int lastEpoch) {
    StoredPosition position = StoredPosition.parse(PARTITION, stored);

    assertEquals(new StartPosition.At(next, lastEpoch), position.resumePosition());
    assertEquals(stored, position.toString());
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        "@",
        "41@",
        "@3",
        "-1@3",
        "41@-1",
        "41@3@3",
        "41 @3",
        "1e3",
        "９@3",
        "99999999999999999999"
      })
  void a_malformed_position_is_rejected_with_the_expected_format(String stored) {
    IllegalArgumentException failure =
        assertThrows(IllegalArgumentException.class, () -> StoredPosition.parse(PARTITION, stored));

    assertThat(failure.getMessage()).contains("orders-0 is \"" + stored + "\"");
    assertThat(failure.getMessage()).contains("like 41@3");
  }

  @Test
  void a_negative_offset_or_a_leader_epoch_below_minus_one_is_rejected() {
    assertThrows(
        IllegalArgumentException.class, () -> TidemarkSourceProvider.offset(PARTITION, -1, 3));
    assertThrows(
        IllegalArgumentException.class, () -> TidemarkSourceProvider.offset(PARTITION, 41, -2));
  }
}
