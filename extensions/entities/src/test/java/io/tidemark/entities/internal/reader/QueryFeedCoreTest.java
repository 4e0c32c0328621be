package io.tidemark.entities.internal.reader;

import static io.tidemark.internal.entityjournal.StreamId.Kind.EVENTS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.internal.entityjournal.IndexKey;
import io.tidemark.internal.entityjournal.LogPosition;
import io.tidemark.internal.entityjournal.ScanFilter;
import io.tidemark.internal.entityjournal.ScanRequest;
import io.tidemark.internal.memory.MemoryAccount;
import io.tidemark.internal.memory.MemoryBudget;
import io.tidemark.internal.memory.MemoryCategory;
import io.tidemark.jvm.Seeds;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class QueryFeedCoreTest {
  private static final long SEED = Seeds.fromProperty("tidemark.feeds.seed");
  private static final int MAX_BYTES = 64 << 10;

  private final Random random = new Random(SEED);
  private ModelPartition log;
  private QueryFeedCore feeds;
  private MemoryAccount memory;

  /** Polls as a stream does: only on demand, and after an empty poll only when it is woken. */
  private final class Query {
    private final QueryFeedCore.Feed feed;
    private final List<Long> offsets = new ArrayList<>();
    private LogPosition position;
    private long demand;
    private boolean waits;

    Query(IndexKey term, LogPosition from, QueryMode reach) {
      feed =
          feeds.open(
              ScanFilter.of(term),
              Map.of(0, new QueryStartPosition(from, 0)),
              reach,
              () -> log.schedule(Duration.ZERO, this::wake));
    }

    private void wake() {
      waits = false;
      request(0);
    }

    Query request(int more) {
      for (demand += more; demand > 0 && !waits; ) {
        ScanResult found = feed.poll();
        waits = found == null;
        position = waits ? position : found.nextPosition();
        if (!waits) {
          offsets.add(found.record().offset());
          demand--;
        }
      }
      return this;
    }

    Query drain() {
      request(Integer.MAX_VALUE);
      settle();
      return this;
    }
  }

  @BeforeAll
  static void printSeed() {
    System.out.println("tidemark.feeds.seed=" + SEED);
  }

  @BeforeEach
  void start() {
    start(1);
  }

  private void start(long topic) {
    log = new ModelPartition(topic, random);
    memory = new MemoryBudget(20 * MAX_BYTES).open(MemoryCategory.READS, "queries");
    feeds = new QueryFeedCore(1, memory, log);
  }

  private void settle() {
    for (int steps = 0; log.step(); steps++) {
      assertThat(steps).as("it never rests").isLessThan(1_000_000);
    }
  }

  private Query byTag(String tag, QueryMode reach) {
    return new Query(IndexKey.tag(EVENTS, tag), LogPosition.START, reach);
  }

  private List<Long> write(int count, String entity, String tag) {
    return Stream.generate(() -> log.write(entity, tag)).limit(count).toList();
  }

  @Test
  void retries_of_a_pending_scan_share_one_log_read() {
    log.write("A|1", "t");
    ScanRequest scan =
        new ScanRequest(ScanFilter.of(IndexKey.tag(EVENTS, "t")), LogPosition.START, 1, MAX_BYTES);
    List<Boolean> served = new ArrayList<>();

    for (int i = 0; i < 30; i++) {
      log.state.handleQuery(scan.encode(), page -> served.add(page != null));
    }
    settle();

    assertEquals(Collections.nCopies(30, true), served);
    assertEquals(1, log.readRecords);
  }

  @Test
  void
      fast_and_slow_queries_get_each_record_once_and_in_order_despite_failures_and_leader_changes() {
    List<List<Long>> written = Stream.<List<Long>>generate(ArrayList::new).limit(4).toList();
    List<Query> queries = new ArrayList<>();
    log.failureRate = 0.05;
    for (int i = 0; i < 10_000; i++) {
      if (i % 500 == 0) {
        queries.add(byTag("t" + queries.size() % 4, QueryMode.LIVE));
        log.epoch++;
      }
      int tag = random.nextInt(1 + random.nextInt(4));
      switch (random.nextInt(10)) {
        case 0, 1 -> written.get(tag).add(log.write("A|1", "t" + tag));
        case 2 -> queries.get(random.nextInt(queries.size())).request(1 << random.nextInt(7));
        default -> log.step();
      }
      log.now += 3_000_000;
    }

    for (int i = 0; i < queries.size(); i++) {
      assertEquals(written.get(i % 4), queries.get(i).drain().offsets);
    }
  }

  @Test
  void two_thousand_live_queries_share_one_request_for_a_write() {
    List<Query> queries =
        IntStream.range(0, 2_000)
            .mapToObj(
                it ->
                    new Query(
                            IndexKey.entity(EVENTS.of("A|" + it)),
                            LogPosition.START,
                            QueryMode.LIVE)
                        .drain())
            .toList();
    log.requests = 0;

    long offset = log.write("A|7", "t");
    settle();

    assertEquals(List.of(offset), queries.get(7).offsets);
    assertEquals(1, queries.stream().mapToInt(it -> it.offsets.size()).sum());
    assertEquals(1, log.requests);
  }

  @Test
  void the_buffers_of_stalled_queries_together_stay_within_the_memory_limit() {
    write(200, "A|1", "t");
    List<Query> queries =
        Stream.generate(() -> byTag("t", QueryMode.LIVE).request(1)).limit(50).toList();
    settle();

    int buffered = queries.stream().mapToInt(it -> it.request(200).offsets.size() - 1).sum();

    assertThat(buffered).as(buffered + " records").isGreaterThan(0);
    assertThat(buffered * 400).as(buffered + " records").isLessThan(MAX_BYTES);
  }

  @Test
  void fifty_slow_queries_by_tag_catch_up_within_the_memory_limit() {
    var written = IntStream.range(0, 50).mapToObj(it -> write(20, "A|" + it, "t" + it)).toList();
    var queries = IntStream.range(0, 50).mapToObj(it -> byTag("t" + it, QueryMode.LIVE)).toList();
    long most = 0;
    for (int round = 0; round < 4; round++) {
      queries.forEach(it -> it.request(5));
      while (log.step()) {
        most = Math.max(most, memory.bytes());
      }
    }

    assertThat(most)
        .as(most + " bytes")
        .isGreaterThan(MAX_BYTES / 2)
        .isLessThanOrEqualTo(MAX_BYTES);
    assertEquals(written, queries.stream().map(it -> it.offsets).toList());
  }

  @Test
  void
      a_query_for_a_rare_tag_reads_few_records_and_omits_purged_events_after_a_restart_from_a_checkpoint() {
    log.write("A|rare", "rare");
    log.purge("A|rare");
    List<Long> rare = new ArrayList<>();
    for (int i = 0; i < 5; i++) {
      write(500, "A|1", "t");
      rare.add(log.write("A|rare", "rare"));
    }
    log.restartFromCheckpoint();

    Query query = byTag("rare", QueryMode.CURRENT).drain();

    assertEquals(rare, query.offsets);
    assertTrue(query.feed.hasEnded());
    assertThat(log.readRecords).as(log.readRecords + " records").isLessThan(25);
  }

  @Test
  void a_slow_query_drops_buffered_records_that_another_node_has_purged() {
    write(3, "A|1", "t");
    long kept = log.write("A|2", "t");
    Query query = byTag("t", QueryMode.CURRENT).request(1);
    settle();

    log.purge("A|1");
    log.now += 1_100_000_000;

    assertEquals(List.of(0L, kept), query.drain().offsets);
  }

  @Test
  void
      a_query_fails_from_a_position_that_a_restore_has_lost_but_resumes_from_a_position_within_the_backup() {
    write(2, "A|1", "t");
    LogPosition atCut = byTag("t", QueryMode.CURRENT).drain().position;
    write(2, "A|1", "t");
    LogPosition lost = byTag("t", QueryMode.CURRENT).drain().position;

    start();
    write(2, "A|1", "t");
    log.epoch = 1 << 20;
    for (int i = 0; i < 4; i++) {
      assertFails(lost, "a restore");
      log.write("A|1", "t");
    }
    log.restartFromCheckpoint();
    assertEquals(
        List.of(2L, 3L, 4L, 5L),
        new Query(IndexKey.all(EVENTS), atCut, QueryMode.LIVE).drain().offsets);

    start(2);
    write(5, "A|1", "t");
    assertFails(atCut, "another journal");
  }

  @Test
  void a_late_scan_response_delivers_its_records_but_does_not_renew_the_purge_lease() {
    write(2, "A|1", "t");
    Query query = byTag("t", QueryMode.CURRENT).request(1);
    log.step();
    log.now += PurgeLease.PURGE_WAIT.toNanos();

    assertEquals(List.of(0L, 1L), query.drain().offsets);
    assertFalse(feeds.purgeLease(0).excludesPurgeFrom(2, log.now));
  }

  @Test
  void
      a_purge_lease_covers_only_offsets_after_the_last_purge_and_expires_before_a_new_purge_can_complete() {
    long purge = log.purge("A|1");
    byTag("t", QueryMode.CURRENT).drain();

    assertFalse(feeds.purgeLease(0).excludesPurgeFrom(purge, log.now));
    assertTrue(feeds.purgeLease(0).excludesPurgeFrom(purge + 1, log.now));
    assertFalse(
        feeds
            .purgeLease(0)
            .excludesPurgeFrom(purge + 1, log.now + PurgeLease.PURGE_WAIT.toNanos()));
  }

  private void assertFails(LogPosition from, String reason) {
    Query query = new Query(IndexKey.all(EVENTS), from, QueryMode.LIVE).drain();
    assertEquals(List.of(), query.offsets);
    assertThat(query.feed.failure().getMessage()).contains(reason);
  }
}
