package io.tidemark.internal.entityjournal;

import static java.util.stream.Collectors.counting;
import static java.util.stream.Collectors.groupingBy;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class JournalTopicTest {
  @ParameterizedTest
  @ValueSource(ints = {1, 3, 6, 7, 16})
  void any_number_of_partitions_divides_the_slices_into_even_contiguous_ranges(int partitions) {
    JournalTopic journal = new JournalTopic("__journal", partitions);

    List<Integer> bySlice =
        IntStream.range(0, StreamId.SLICES).map(journal::partitionOf).boxed().toList();

    Map<Integer, Long> slices = bySlice.stream().collect(groupingBy(it -> it, counting()));
    long evenShare = StreamId.SLICES / partitions;
    assertThat(bySlice).isSorted().startsWith(0).endsWith(partitions - 1);
    assertThat(slices.values()).hasSize(partitions).isSubsetOf(evenShare, evenShare + 1);
  }
}
