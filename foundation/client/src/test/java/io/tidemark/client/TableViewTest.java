package io.tidemark.client;

import static java.util.Collections.singletonMap;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import akka.Done;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class TableViewTest {
  private final TableView<String, String> view = new TableView<>("prices");

  private CompletableFuture<Optional<List<TableChange<String, String>>>> next(
      TableView.Subscriber<String, String> stream) {
    return view.nextChanges(stream).toCompletableFuture();
  }

  @Test
  void a_slow_subscriber_gets_only_the_latest_values_and_no_keys_added_and_deleted_in_between() {
    view.replace(Map.of("tea", "1"));
    var stream = view.subscribe();
    assertEquals(List.of(new TableChange<>("tea", "1")), next(stream).join().orElseThrow());
    for (int i = 0; i < 1_000; i++) {
      view.applyChanges(Map.of("coffee", "" + i, "offer " + i, "0"));
      view.applyChanges(singletonMap("offer " + i, null));
    }
    view.applyChanges(singletonMap("tea", null));
    assertEquals(
        List.of(new TableChange<>("coffee", "999"), new TableChange<>("tea", null)),
        next(stream).join().orElseThrow());
  }

  @Test
  void reloading_the_table_emits_only_the_changed_added_and_deleted_keys() {
    var stream = view.subscribe();
    view.replace(Map.of("same", "1", "changed", "1", "deleted", "1"));
    next(stream);
    var waiting = next(stream);
    view.replace(Map.of("same", "1", "changed", "2", "added", "2"));
    assertEquals(
        Set.of(
            new TableChange<>("changed", "2"),
            new TableChange<>("added", "2"),
            new TableChange<>("deleted", null)),
        Set.copyOf(waiting.join().orElseThrow()));
  }

  @Test
  void a_table_failure_fails_reads_change_streams_and_pending_catch_up_requests() {
    var changes = next(view.subscribe());
    var call = new CompletableFuture<Done>();
    view.addCatchUpWaiter(call);
    var failure = new IllegalArgumentException("bad record");
    view.close(failure);
    assertSame(failure, assertThrows(IllegalStateException.class, () -> view.get("a")).getCause());
    assertTrue(changes.isCompletedExceptionally() && call.isCompletedExceptionally());
  }

  @Test
  void catch_up_requests_complete_in_order_and_are_rejected_beyond_10_000_pending() {
    var calls = Stream.generate(CompletableFuture<Done>::new).limit(10_001).toList();
    calls.forEach(view::addCatchUpWaiter);
    view.completeCatchUps(1);
    assertEquals(Done.getInstance(), calls.get(0).getNow(null));
    assertFalse(calls.get(1).isDone());
    assertTrue(calls.get(10_000).isCompletedExceptionally());
  }
}
