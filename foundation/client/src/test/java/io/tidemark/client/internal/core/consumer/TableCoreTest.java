package io.tidemark.client.internal.core.consumer;

import static java.util.Collections.singletonMap;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;

import io.tidemark.client.internal.core.consumer.TableEffect.CaughtUp;
import io.tidemark.client.internal.core.consumer.TableEffect.Changed;
import io.tidemark.client.internal.core.consumer.TableEffect.FindEndOffsets;
import io.tidemark.client.internal.core.consumer.TableEffect.Loaded;
import io.tidemark.client.internal.core.consumer.TableEffect.NoSuchTopic;
import io.tidemark.client.internal.core.consumer.TableEffect.Read;
import io.tidemark.client.internal.core.consumer.TableEffect.RequestMetadata;
import io.tidemark.client.internal.core.consumer.TableEffect.StopReading;
import io.tidemark.client.internal.core.consumer.TableRows.Fetch;
import io.tidemark.client.internal.core.consumer.TableRows.Log;
import io.tidemark.client.internal.core.consumer.TableRows.Row;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class TableCoreTest {
  private static final UUID TOPIC = new UUID(1, 1);
  private static final Log UNCOMPACTED = logStartingAt(0);

  private final TableCore<String, String> core = new TableCore<>(TableCoreTest::missed);

  private static Fetch<String, String> record(long offset, String key, String value, Log log) {
    return new Fetch<>(
        0,
        List.of(
            new Row<>(
                key, /* keyHash= */ 0, value, /* partition= */ 0, offset, /* timestamp= */ 0)),
        offset + 1,
        log);
  }

  private List<TableEffect<String, String>> read(long offset, String key, String value, Log log) {
    return core.handleFetch(record(offset, key, value, log));
  }

  private static Log logStartingAt(long startOffset) {
    return new Log(startOffset, /* compactedEnd= */ 0, /* tombstonesRemovedBelow= */ 0);
  }

  private static Log logCompactedTo(long compactedEnd, long tombstonesRemovedBelow) {
    return new Log(/* startOffset= */ 0, compactedEnd, tombstonesRemovedBelow);
  }

  private void beginLoad(long end) {
    assertEquals(List.of(new RequestMetadata<>()), core.handleTick());
    assertEquals(
        List.of(new Read<>(TOPIC, 0), new FindEndOffsets<>()), core.handleMetadata(TOPIC, 1));
    core.handleStartOffset(0, 0);
    core.handleEndOffsets(List.of(end));
  }

  @Test
  void
      the_initial_load_is_published_only_when_complete_and_later_records_are_published_as_changes() {
    beginLoad(2);
    assertEquals(List.of(), read(0, "a", "old", UNCOMPACTED));
    assertEquals(new Loaded<>(Map.of("a", "new")), read(1, "a", "new", UNCOMPACTED).get(0));
    assertEquals(List.of(new Changed<>(singletonMap("a", null))), read(2, "a", null, UNCOMPACTED));
  }

  @Test
  void a_catch_up_request_waits_for_end_offsets_that_were_looked_up_after_the_request() {
    beginLoad(1);
    assertEquals(List.of(), core.catchUp(1));
    assertEquals(
        List.of(new Loaded<>(Map.of("a", "1")), new CaughtUp<>(0), new RequestMetadata<>()),
        read(0, "a", "1", UNCOMPACTED));
    core.catchUp(2);
    assertEquals(
        List.of(new Read<>(TOPIC, 1), new FindEndOffsets<>()), core.handleMetadata(TOPIC, 2));
    assertEquals(List.of(), core.handleEndOffsets(List.of(1L, 0L)));
    assertEquals(List.of(new CaughtUp<>(1), new RequestMetadata<>()), core.handleStartOffset(1, 0));
  }

  @Test
  void a_table_that_may_have_missed_a_tombstone_reloads_before_it_completes_catch_up_requests() {
    beginLoad(1);
    read(0, "deleted", "1", UNCOMPACTED);
    core.catchUp(1);
    core.handleMetadata(TOPIC, 1);
    Log compacted = logCompactedTo(2, /* tombstonesRemovedBelow= */ 2);
    assertInstanceOf(StopReading.class, read(2, "b", "2", compacted).get(0));
    beginLoad(3);
    assertEquals(
        List.of(new Loaded<>(Map.of("b", "2")), new CaughtUp<>(1)), read(2, "b", "2", compacted));
  }

  @Test
  void expired_tombstones_cause_no_reload_if_they_were_read_or_delete_nothing_that_was_read() {
    beginLoad(200);
    read(0, "a", "1", logCompactedTo(100, /* tombstonesRemovedBelow= */ 10));
    assertEquals(
        List.of(), read(120, "b", "2", logCompactedTo(150, /* tombstonesRemovedBelow= */ 100)));
    assertEquals(
        List.of(), read(121, "c", "3", logCompactedTo(160, /* tombstonesRemovedBelow= */ 121)));
    assertInstanceOf(
        StopReading.class,
        read(130, "d", "4", logCompactedTo(170, /* tombstonesRemovedBelow= */ 123)).get(0));
  }

  @Test
  void a_table_loads_from_a_replica_that_has_copied_a_compacted_log() {
    beginLoad(21);
    Log copied = logCompactedTo(0, /* tombstonesRemovedBelow= */ 10);
    read(0, "a", "1", copied);
    assertEquals(new Loaded<>(Map.of("a", "1", "b", "2")), read(20, "b", "2", copied).get(0));
  }

  @Test
  void a_topic_that_is_created_again_is_loaded_again() {
    beginLoad(0);
    core.handleTick();
    UUID other = new UUID(2, 2);
    var effects = core.handleMetadata(other, 1);
    assertInstanceOf(StopReading.class, effects.get(0));
    assertEquals(List.of(new Read<>(other, 0), new FindEndOffsets<>()), effects.subList(1, 3));
  }

  @Test
  void a_key_is_deleted_when_the_log_start_offset_passes_its_record() {
    beginLoad(0);
    read(0, "a", "1", UNCOMPACTED);
    read(1, "b", "2", UNCOMPACTED);
    assertEquals(
        List.of(new Changed<>(singletonMap("a", null))),
        core.handleFetch(new Fetch<>(0, List.of(), 2, logStartingAt(1))));
  }

  @Test
  void for_a_key_in_two_partitions_the_newer_record_wins_whichever_partition_is_read_first() {
    var old =
        new Fetch<>(
            1,
            List.of(
                new Row<>(
                    "a",
                    /* keyHash= */ 0,
                    "old",
                    /* partition= */ 1,
                    /* offset= */ 0,
                    /* timestamp= */ 100)),
            1,
            UNCOMPACTED);
    var deleted =
        new Fetch<>(
            0,
            List.of(
                new Row<>(
                    "a",
                    /* keyHash= */ 0,
                    (String) null,
                    /* partition= */ 0,
                    /* offset= */ 0,
                    /* timestamp= */ 200)),
            1,
            UNCOMPACTED);
    for (var order : List.of(List.of(old, deleted), List.of(deleted, old))) {
      TableRows<String, String> rows = new TableRows<>(TableCoreTest::missed);
      rows.addPartition();
      rows.addPartition();
      order.forEach(rows::apply);
      assertEquals(Map.of(), rows.values());
    }
  }

  @Test
  void a_tombstone_takes_no_memory_after_the_log_has_dropped_it() {
    TableRows<String, String> rows = new TableRows<>(TableCoreTest::missed);
    rows.addPartition();
    rows.apply(record(0, "a", null, UNCOMPACTED));
    rows.apply(record(1, "b", null, logCompactedTo(1, /* tombstonesRemovedBelow= */ 1)));
    assertEquals(1, rows.size());
  }

  @Test
  void failing_loads_are_retried_with_exponential_backoff() {
    int loads = 0;
    for (int second = 0; second < 127; second++) {
      if (!core.handleTick().isEmpty()) {
        loads++;
        core.handleMetadata(TOPIC, 1);
        core.handleReadFailure("damaged");
      }
    }
    assertEquals(8, loads);
  }

  @Test
  void a_missing_topic_fails_the_table_after_30_seconds_only_if_the_topic_was_never_found() {
    TableCore<String, String> typo = new TableCore<>(TableCoreTest::missed);
    beginLoad(0);
    for (int second = 0; second <= 30; second++) {
      typo.handleTick();
      core.handleTick();
      assertEquals(
          second < 30 ? List.of() : List.of(new NoSuchTopic<>()), typo.handleMetadata(null, 0));
      assertEquals(List.of(), core.handleMetadata(null, 0));
    }
  }

  private static String missed(Row<String, String> record) {
    return "missed " + record.value();
  }

  /** Returns a record of the key "a", whose timestamp is its offset. */
  private static Fetch<String, String> encoded(
      int keyHash, String value, int partition, long offset) {
    var row = new Row<>("a", keyHash, value, partition, offset, /* timestamp= */ offset);
    return new Fetch<>(partition, List.of(row), offset + 1, UNCOMPACTED);
  }

  private static TableRows<String, String> twoPartitions() {
    TableRows<String, String> rows = new TableRows<>(TableCoreTest::missed);
    rows.addPartition();
    rows.addPartition();
    return rows;
  }

  @Test
  void a_tombstone_with_other_key_bytes_fails_its_key_until_the_old_bytes_are_deleted() {
    TableRows<String, String> rows = twoPartitions();
    rows.apply(encoded(1, "old", 0, 0));

    assertEquals(Map.of("a", "new"), rows.apply(encoded(2, "new", 1, 1)));
    assertEquals(Map.of("a", "missed old"), rows.apply(encoded(2, null, 1, 2)));
    assertEquals(Map.of("a", "again"), rows.apply(encoded(2, "again", 1, 3)));
    assertEquals(Map.of("a", "missed old"), rows.apply(encoded(2, null, 1, 4)));
    rows.apply(new Fetch<>(1, List.of(), 5, logCompactedTo(5, /* tombstonesRemovedBelow= */ 5)));
    assertEquals(Map.of("a", "missed old"), rows.values());
    assertEquals(singletonMap("a", null), rows.apply(encoded(1, null, 0, 5)));
  }

  @Test
  void a_missed_record_is_noticed_if_it_is_read_last_and_forgotten_when_retention_deletes_it() {
    TableRows<String, String> rows = twoPartitions();
    rows.apply(encoded(2, null, 1, 1));

    assertEquals(Map.of("a", "missed old"), rows.apply(encoded(1, "old", 0, 0)));
    assertEquals(
        singletonMap("a", null), rows.apply(new Fetch<>(0, List.of(), 1, logStartingAt(1))));
  }

  @Test
  void a_key_whose_old_bytes_are_deleted_first_moves_to_its_new_bytes_without_a_failure() {
    TableRows<String, String> rows = twoPartitions();
    rows.apply(encoded(1, "old", 0, 0));
    rows.apply(encoded(1, null, 0, 1));

    assertEquals(Map.of("a", "new"), rows.apply(encoded(2, "new", 1, 2)));
    assertEquals(singletonMap("a", null), rows.apply(encoded(2, null, 1, 3)));
  }
}
