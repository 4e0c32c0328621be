package io.tidemark.internal.memory;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class DirectMemoryTest {
  @Test
  void the_last_max_direct_memory_size_option_sets_the_limit() {
    List<String> options = List.of("-XX:MaxDirectMemorySize=1g", "-XX:MaxDirectMemorySize=10M");

    assertThat(DirectMemory.parseLimit(options)).isEqualTo(10 << 20);
    assertThat(DirectMemory.parseLimit(List.of("-Xmx1g"))).isEqualTo(Long.MAX_VALUE);
  }

  @ParameterizedTest
  @CsvSource({"0, -1", "10, 10", "16384, 16384", "40000, 40000", "60000, 50000"})
  void reading_in_slices_has_the_result_of_one_read(int available, int expected)
      throws IOException {
    ByteBuffer buffer = ByteBuffer.allocate(50_000);

    int read =
        DirectMemory.transferInSlices(
            buffer,
            (slice, done) ->
                done == available ? -1 : Math.min(slice.remaining(), available - done));

    assertThat(read).isEqualTo(expected);
    assertThat(buffer.position()).isEqualTo(Math.max(0, expected));
  }
}
