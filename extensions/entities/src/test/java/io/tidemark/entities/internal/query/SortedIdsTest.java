package io.tidemark.entities.internal.query;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidemark.entities.internal.query.SortedIds.Page;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class SortedIdsTest {
  private static final List<String> IDS =
      IntStream.range(1_000, 2_000).mapToObj(it -> "" + it).toList();
  private static final int BYTES_PER_ID = 96;

  private static SortedIds scan(int capacity, Page page) {
    List<String> shuffled = new ArrayList<>(IDS);
    shuffled.addAll(IDS);
    Collections.shuffle(shuffled, new Random(1));
    SortedIds ids = new SortedIds((long) capacity * BYTES_PER_ID);
    shuffled.forEach(it -> ids.add(it, page));
    assertThat(ids.bytes()).isLessThanOrEqualTo(Math.max(capacity, page.limit()) * BYTES_PER_ID);
    return ids;
  }

  @ParameterizedTest
  @CsvSource({"1000, 1", "300, 4", "0, 34"})
  void paging_finds_all_ids_and_scans_once_for_as_many_as_fit_into_memory(int capacity, int scans) {
    List<String> found = new ArrayList<>();
    SortedIds ids = null;
    int scanCount = 0;
    while (found.size() < IDS.size()) {
      Page page = new Page(found.isEmpty() ? Optional.empty() : Optional.of(found.getLast()), 30);
      if (ids == null || ids.find(page) == null) {
        ids = scan(capacity, page);
        scanCount++;
      }
      found.addAll(ids.find(page));
    }

    assertThat(found).isEqualTo(IDS);
    assertThat(scanCount).isEqualTo(scans);
  }

  @Test
  void a_page_is_not_served_if_it_could_have_ids_that_were_dropped() {
    Page page = new Page(Optional.of("1500"), 10);
    SortedIds ids = scan(10, page);

    assertThat(ids.find(new Page(Optional.empty(), 1))).isNull();
    assertThat(ids.find(new Page(Optional.of("1499"), 1))).isNull();

    ids.remove("1503");
    ids.add("1600", page);

    assertThat(ids.find(page)).isNull();
  }
}
