package io.tidemark.internal.broker;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class TruncationSummarizerTest {
  private final TruncationSummarizer summarizer = new TruncationSummarizer();

  @Test
  void only_ten_truncations_per_interval_are_logged_and_the_rest_are_summarized() {
    assertThat(IntStream.range(0, 3_000).filter(it -> summarizer.add(2))).hasSize(10);
    assertThat(summarizer.endInterval(1).orElseThrow())
        .contains("truncations: 2990, records: 5980");

    assertThat(summarizer.add(2)).isTrue();
    assertThat(summarizer.endInterval(1)).isEmpty();
  }
}
