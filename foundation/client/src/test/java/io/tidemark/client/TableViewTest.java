package io.tidemark.client;

import static java.util.Collections.singletonMap;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import akka.Done;
import io.tidemark.serialization.RecordPart;
import java.nio.ByteBuffer;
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

  @Test
  void reads_throw_and_streams_wait_until_the_table_has_loaded() {
    var changes = next(view.subscribe());
    assertThrows(IllegalStateException.class, () -> view.get("tea"));
    assertThrows(IllegalStateException.class, view::snapshot);
    assertFalse(changes.isDone());

    view.replace(Map.of());

    assertEquals(Optional.empty(), view.get("tea"));
    assertEquals(Map.of(), view.snapshot());
  }

  @Test
  void a_stream_emits_the_changes_before_an_unreadable_record_and_fails_unless_it_was_replaced() {
    view.replace(Map.of());
    var fast = view.subscribe();
    var slow = view.subscribe();
    var badKey = new UnreadableRecord.Key(ByteBuffer.allocate(1));
    view.applyChanges(Map.of("tea", "1"));
    view.applyChanges(Map.of("milk", new UnreadableRecord(RecordPart.VALUE, 0, 1, "Failure")));
    view.applyChanges(Map.of(badKey, new UnreadableRecord(RecordPart.KEY, 0, 2, "Failure")));

    assertEquals(List.of(new TableChange<>("tea", "1")), next(fast).join().orElseThrow());
    assertTrue(next(fast).isCompletedExceptionally());

    view.applyChanges(Map.of("milk", "2"));
    view.applyChanges(singletonMap(badKey, null));
    assertEquals(
        List.of(new TableChange<>("tea", "1"), new TableChange<>("milk", "2")),
        next(slow).join().orElseThrow());
  }
}
