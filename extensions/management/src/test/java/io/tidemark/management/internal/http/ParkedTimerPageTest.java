package io.tidemark.management.internal.http;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidemark.machines.internal.core.model.ParkedWorkEntry;
import io.tidemark.management.internal.http.ParkedTimerPage.Cursor;
import io.tidemark.management.internal.status.Figure;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Each of three partitions has the timers "a" and "b". */
class ParkedTimerPageTest {
  private final Set<Integer> leaderless = new HashSet<>();
  private final Set<Integer> silent = new HashSet<>();

  private CompletionStage<List<ParkedWorkEntry>> timersOf(int partition) {
    if (silent.contains(partition)) {
      return CompletableFuture.failedFuture(new IllegalStateException("timed out"));
    }
    return CompletableFuture.completedFuture(
        Stream.of("a", "b")
            .map(it -> new ParkedWorkEntry(partition + it, "k", "C", 1, ""))
            .toList());
  }

  private ParkedTimerPage page(String from, int limit) {
    var partitions =
        new ParkedTimerPage.Partitions(
            3, it -> !leaderless.contains(it), this::timersOf, Figure.of(6));
    return ParkedTimerPage.read(partitions, Cursor.parse(from), limit).toCompletableFuture().join();
  }

  @Test
  void the_pages_list_each_timer_once_and_the_last_full_page_has_no_successor() {
    ParkedTimerPage first = page("", 3);
    ParkedTimerPage second = page(first.next(), 3);

    assertThat(first.parked()).extracting(ParkedWorkEntry::id).containsExactly("0a", "0b", "1a");
    assertThat(second.parked()).extracting(ParkedWorkEntry::id).containsExactly("1b", "2a", "2b");
    assertThat(second.next()).isNull();
  }

  @Test
  void a_partition_without_a_leader_is_named_and_the_others_are_listed() {
    leaderless.add(0);

    assertThat(page("", 10).unavailable()).containsExactly(0);
    assertThat(page("", 10).parked()).hasSize(4);
  }

  @Test
  void a_timeout_ends_the_page_and_the_next_page_continues_after_that_partition() {
    silent.add(1);
    ParkedTimerPage first = page("", 10);

    assertThat(first.unavailable()).containsExactly(1);
    assertThat(page(first.next(), 10).parked())
        .extracting(ParkedWorkEntry::id)
        .containsExactly("2a", "2b");
  }

  @Test
  void text_that_no_page_has_returned_is_no_cursor() {
    assertThat(List.of("7", "-1-0", "1-99999999999", "a-b"))
        .allMatch(it -> Cursor.parse(it) == null);
  }
}
