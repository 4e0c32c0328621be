package io.tidemark.client;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.tidemark.common.Header;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Test;

class ConsumerRecordTest {
  private final List<Header> headers =
      List.of(
          new Header("trace", UTF_8.encode("first")),
          new Header("trace", UTF_8.encode("last")),
          new Header("flag", null));
  private final ConsumerRecord<String, String> record =
      new ConsumerRecord<>("orders", 0, 0, 1, 0, 1_500, "key", "value", headers);

  @Test
  void the_last_header_of_a_name_can_be_read_repeatedly() {
    for (int reading = 0; reading < 2; reading++) {
      assertThat(record.lastHeader("trace").map(it -> UTF_8.decode(it.value()).toString()))
          .contains("last");
    }
  }

  @Test
  void a_header_without_a_value_differs_from_a_missing_header() {
    assertThat(record.lastHeader("flag")).contains(new Header("flag", null));
    assertThat(record.lastHeader("other")).isEmpty();
  }

  @Test
  void the_time_is_the_timestamp_in_milliseconds() {
    assertThat(record.time()).isEqualTo(Instant.parse("1970-01-01T00:00:01.500Z"));
  }
}
