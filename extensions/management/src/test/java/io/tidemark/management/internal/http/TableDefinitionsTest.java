package io.tidemark.management.internal.http;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tidemark.management.internal.status.Figure;
import io.tidemark.management.internal.status.GroupLag.State;
import io.tidemark.management.internal.status.TopicRow;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class TableDefinitionsTest {
  private static final List<GroupRow> GROUPS =
      List.of(
          new GroupRow("shipping", 1, 2, Figure.of(0), 0, 0, State.UP_TO_DATE),
          new GroupRow("audit", -1, 0, Figure.unknown(), 0, 0, State.UNKNOWN),
          new GroupRow("Invoices", 2, 1, Figure.of(600), 600, 90_000, State.STALLED),
          new GroupRow("billing", 12, 1, Figure.of(0), 0, 0, State.UP_TO_DATE));

  private static List<String> groups(Map<String, String> parameters) {
    return TableDefinitions.GROUPS
        .select(new ApiRequest(null, null, parameters), GROUPS.stream())
        .stream()
        .map(GroupRow::id)
        .toList();
  }

  @Test
  void the_filter_matches_a_part_of_a_name_in_any_letter_case_without_its_outer_spaces() {
    assertThat(groups(Map.of("filter", " iNVoi "))).containsExactly("Invoices");
    assertThat(groups(Map.of("filter", " "))).hasSameSizeAs(GROUPS);
  }

  @Test
  void the_filter_matches_a_label_only_as_a_whole() {
    assertThat(groups(Map.of("filter", "Up to date"))).containsExactly("shipping", "billing");
    assertThat(groups(Map.of("filter", "node 1"))).containsExactly("shipping");
    assertThat(groups(Map.of("filter", "date"))).isEmpty();
  }

  @Test
  void names_are_sorted_without_regard_to_letter_case() {
    assertThat(groups(Map.of("sort", "name")))
        .containsExactly("audit", "billing", "Invoices", "shipping");
  }

  @Test
  void an_unknown_lag_sorts_above_all_numbers_and_equal_rows_keep_their_order() {
    assertThat(groups(Map.of("sort", "lag", "order", "descending")))
        .containsExactly("audit", "Invoices", "shipping", "billing");
    assertThat(groups(Map.of("sort", "lag")))
        .containsExactly("shipping", "billing", "Invoices", "audit");
  }

  @Test
  void an_unknown_size_does_not_sort_among_the_empty_topics() {
    Stream<TopicRow> topics =
        Stream.of(-1L, 0L, 70L).map(bytes -> new TopicRow("orders", false, 1, 1, bytes, 0, null));

    assertThat(
            TableDefinitions.TOPICS.select(
                new ApiRequest(null, null, Map.of("sort", "bytes")), topics))
        .extracting(TopicRow::bytes)
        .containsExactly(0L, 70L, -1L);
  }

  @Test
  void an_unknown_column_or_order_is_rejected_with_the_allowed_values() {
    assertThatThrownBy(() -> groups(Map.of("sort", "size")))
        .hasMessage("sort = 'size'; allowed: coordinator, lag, members, name, state");
    assertThatThrownBy(() -> groups(Map.of("sort", "lag", "order", "down")))
        .hasMessage("order = 'down'; allowed: ascending, descending");
  }
}
