package io.tidemark.internal.log.producer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.internal.log.producer.AbortedTransactionIndex.Entry;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;

class AbortedTransactionIndexTest {

  @Property(tries = 30)
  void range_queries_and_trimming_of_the_packed_index_match_a_plain_list(@ForAll Random random) {
    AbortedTransactionIndex index = AbortedTransactionIndex.EMPTY;
    List<Entry> model = new ArrayList<>();
    long end = random.nextLong(1L << 50) + 100;
    for (int round = 0; round < 8; round++) {
      long start = end;
      for (int left = random.nextInt(300); left > 0; left--) {
        end += 1 + random.nextInt(20);
        model.add(
            new Entry(
                random.nextLong() >>> random.nextInt(1, 64),
                end - 1 - random.nextInt(50),
                end,
                end - 50));
        index = index.plus(model.get(model.size() - 1));
      }
      long from = start - 500 + random.nextInt(1_500);
      long until = from + random.nextInt(3_000);

      assertEquals(
          model.stream()
              .filter(it -> it.markerOffset() >= from && it.firstOffset() < until)
              .toList(),
          index.overlapping(from, until));
      index = index.retainRange(from, until);
      model.removeIf(it -> it.markerOffset() < from || it.markerOffset() >= until);
      assertEquals(model, index.entries());
    }
  }

  @Example
  void an_aborted_transaction_takes_less_than_five_bytes() {
    AbortedTransactionIndex index = AbortedTransactionIndex.EMPTY;
    for (long offset = 0; offset < 200_000; offset += 2) {
      index = index.plus(new Entry(1L << 50, offset, offset + 1, offset + 2));
    }

    int bytes = index.chunks().stream().mapToInt(it -> it.bytes().length).sum();
    assertThat(bytes).as(bytes + " bytes").isLessThan(5 * 100_000);
    assertThat(index.chunks().size()).as(index.chunks().size() + " chunks").isLessThan(1_000);
  }
}
