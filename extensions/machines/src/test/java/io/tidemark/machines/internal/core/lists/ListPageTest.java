package io.tidemark.machines.internal.core.lists;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

class ListPageTest {
  @Test
  void a_merged_page_ends_at_the_last_id_of_a_partition_that_has_more_ids() {
    ListPage complete = new ListPage(List.of("a", "z"), false);

    assertThat(ListPage.merge(List.of(complete, new ListPage(List.of("b"), true)), 10))
        .isEqualTo(new ListPage(List.of("a", "b"), true));
    assertThat(ListPage.merge(List.of(complete), 2)).isEqualTo(complete);
    assertThat(ListPage.merge(List.of(complete), 1)).isEqualTo(new ListPage(List.of("a"), true));
  }
}
