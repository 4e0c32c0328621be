package io.tidemark.internal.broker;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class TruncationSummarizerTest {
  private final TruncationSummarizer summarizer = new TruncationSummarizer();

  @Test
  void thousands_of_truncations_take_eleven_lines_and_the_next_interval_starts_afresh() {
    assertThat(IntStream.range(0, 3_000).filter(it -> summarizer.add(2))).hasSize(10);
    assertThat(summarizer.endInterval(1).orElseThrow())
        .contains("truncations: 2990, records: 5980");

    assertThat(summarizer.add(2)).isTrue();
    assertThat(summarizer.endInterval(1)).isEmpty();
  }
}
