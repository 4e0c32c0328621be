package io.tidemark.internal.standby;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.common.Compression;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.clock.AgreedTime;
import io.tidemark.internal.coordinator.CoordinatorRuntimeEffect;
import io.tidemark.internal.memory.MemoryBudget;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.protocol.LengthPrefixedList;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.metadata.MetadataRecord;
import io.tidemark.internal.protocol.metadata.PartitionState;
import io.tidemark.internal.protocol.replica.FetchRequest;
import io.tidemark.internal.protocol.replica.FetchResponse;
import io.tidemark.internal.protocol.replica.SessionRequest;
import io.tidemark.internal.protocol.replica.SessionRequest.RunQueries;
import io.tidemark.internal.protocol.replica.SessionRequest.WatchQuery;
import io.tidemark.internal.record.Record;
import io.tidemark.internal.record.RecordBatchBuilder;
import io.tidemark.internal.standby.checkpoint.CheckpointScheduler;
import io.tidemark.internal.stream.CheckpointReader;
import io.tidemark.internal.stream.CheckpointStore;
import io.tidemark.internal.stream.CheckpointWriter;
import io.tidemark.internal.stream.StateCheckpoint;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** When a follower's state no longer fits its log. The simulator checks all other rules. */
class StandbyTest {
  private static final PartitionId PARTITION = new PartitionId(new UUID(1, 1), 0);

  private final class Store implements CheckpointStore {
    @Override
    public Optional<StateCheckpoint> read() {
      return Optional.ofNullable(checkpoint);
    }

    @Override
    public boolean write(StateCheckpoint newer) {
      checkpoint = isDiskFull ? checkpoint : newer;
      return !isDiskFull;
    }

    @Override
    public boolean delete() {
      checkpoint = null;
      return true;
    }
  }

  private final class Follower implements ReplicatedState {
    private final ReplicatedStateContext host;

    Follower(ReplicatedStateContext host) {
      this.host = host;
      hosts.add(host);
    }

    @Override
    public void writeCheckpoint(CheckpointWriter out) {}

    @Override
    public void readCheckpoint(CheckpointReader in) {
      if (isOwnPartMalformed) {
        throw new IllegalArgumentException("the bytes end inside a number");
      }
    }

    @Override
    public void apply(Record record, Object attachment) {}

    @Override
    public void becomeLeader(ReplicatedStateLog log) {
      throw new UnsupportedOperationException("it only follows");
    }

    @Override
    public void stepDown() {
      throw new UnsupportedOperationException("it only follows");
    }

    @Override
    public ByteBuffer handleCommand(ByteBuffer command) {
      throw new UnsupportedOperationException("it only follows");
    }

    @Override
    public ByteBuffer encodeRejection(ErrorCode error, String reason) {
      throw new UnsupportedOperationException("no call fails");
    }

    @Override
    public void handleQuery(ByteBuffer query, Consumer<ByteBuffer> respond) {
      slowQueries.add(() -> respond.accept(query));
    }
  }

  private final List<ReplicatedStateContext> hosts = new ArrayList<>();
  private final List<Runnable> slowQueries = new ArrayList<>();
  private final List<String> warnings = new ArrayList<>();
  private final List<Long> compactionLimits = new ArrayList<>();
  private boolean isOwnPartMalformed;
  private boolean isDiskFull;
  private boolean isLoaded;
  private StateCheckpoint checkpoint;
  private MetadataImage image = MetadataImage.EMPTY;
  private Standby standby;
  private CoordinatorRuntimeEffect.Send requestToLeader;

  /** The newest fetch; null when it was answered. */
  private CoordinatorRuntimeEffect.Send fetch;

  StandbyTest() {
    add(new MetadataRecord.TopicCreated("__journal", PARTITION.topicId(), Map.of()));
    start();
    changePartition(/* uncleanEpoch= */ 0, /* isr= */ List.of(1, 2));
    deliverRecords(0, 2, FetchResponse.Cleaned.NONE);
    tickAt(0);
  }

  private void add(MetadataRecord record) {
    image = image.apply(image.nextOffset(), record);
  }

  private void start() {
    standby =
        new Standby(
            new Standby.Setup(
                1,
                PARTITION,
                Follower::new,
                status -> isLoaded = status.loaded(),
                1,
                () -> null,
                MemoryBudget.unlimited(),
                new CheckpointScheduler.Setup(new Store(), 100)),
            0);
  }

  private void execute(List<CoordinatorRuntimeEffect> effects) {
    for (CoordinatorRuntimeEffect effect : effects) {
      if (effect instanceof CoordinatorRuntimeEffect.Send send && send.broker() == 2) {
        requestToLeader = send;
      } else if (effect instanceof CoordinatorRuntimeEffect.Send send) {
        fetch = send;
      } else if (effect instanceof CoordinatorRuntimeEffect.Report report && report.warning()) {
        warnings.add(report.message());
      } else if (effect instanceof CoordinatorRuntimeEffect.LimitCompaction limit) {
        compactionLimits.add(limit.offset());
      } else if (effect instanceof CoordinatorRuntimeEffect.Offload it) {
        execute(standby.handleResponse(it.requestId(), it.work().get()));
      }
    }
  }

  private void changePartition(int uncleanEpoch, List<Integer> isr) {
    add(
        new MetadataRecord.PartitionChanged(
            PARTITION,
            new PartitionState(
                /* replicas= */ List.of(1, 2),
                isr,
                /* elr= */ List.of(),
                /* leader= */ 2,
                /* leaderEpoch= */ uncleanEpoch,
                /* partitionEpoch= */ (int) image.nextOffset(),
                /* recovering= */ false,
                /* adding= */ List.of(),
                /* removing= */ List.of(),
                /* offline= */ List.of(),
                uncleanEpoch,
                /* pinned= */ false,
                /* lastKnownElr= */ List.of(),
                /* provisional= */ false)));
    fetch = null;
    execute(standby.handleMetadataChange(image));
  }

  private void respondToFetch(FetchResponse response) {
    long id = fetch.requestId();
    fetch = null;
    execute(standby.handleResponse(id, response));
  }

  private void deliverRecords(long from, long to, FetchResponse.Cleaned compacted) {
    RecordBatchBuilder batch = new RecordBatchBuilder(Compression.NONE, 256);
    for (long offset = from; offset < to; offset++) {
      batch.append(0, ByteBuffer.wrap(new byte[] {1}), LengthPrefixedList.EMPTY, List.of());
    }
    respondToFetch(responseWithHighWatermark(to).withRecords(batch.build(from, 0)).with(compacted));
  }

  private static FetchResponse responseWithHighWatermark(long highWatermark) {
    return FetchResponse.of(
        highWatermark, /* logStartOffset= */ 0, /* leaderId= */ 2, /* leaderEpoch= */ 0);
  }

  private static FetchResponse.Cleaned compactedTo(long end, long tombstonesRemovedBelow) {
    return new FetchResponse.Cleaned(
        /* highWatermark= */ end, /* pass= */ 1, tombstonesRemovedBelow, end);
  }

  private long fetchOffset() {
    return ((FetchRequest) fetch.request()).fetchOffset();
  }

  private ReplicatedStateContext host() {
    return hosts.get(hosts.size() - 1);
  }

  @Test
  void
      after_an_unclean_election_the_standby_reloads_from_offset_0_once_its_replica_is_in_the_isr() {
    changePartition(/* uncleanEpoch= */ 1, /* isr= */ List.of(2));
    assertNull(fetch);

    changePartition(/* uncleanEpoch= */ 1, /* isr= */ List.of(1, 2));

    assertEquals(0, fetchOffset());
    assertEquals(2, hosts.size());
  }

  @Test
  void a_new_replica_has_loaded_only_when_it_has_caught_up_after_joining_the_isr() {
    checkpoint = null;
    start();
    changePartition(/* uncleanEpoch= */ 0, /* isr= */ List.of(2));
    respondToFetch(responseWithHighWatermark(0));
    tickAt(0);
    assertFalse(isLoaded, "its log is still empty");

    CoordinatorRuntimeEffect.Send earlier = fetch;
    changePartition(/* uncleanEpoch= */ 0, /* isr= */ List.of(1, 2));
    fetch = earlier;
    deliverRecords(0, 2, FetchResponse.Cleaned.NONE);
    tickAt(0);
    assertFalse(isLoaded, "this fetch may have read a partial copy");

    deliverRecords(2, 4, FetchResponse.Cleaned.NONE);
    tickAt(0);
    assertTrue(isLoaded);
  }

  @Test
  void a_replica_that_has_left_the_isr_stops_counting_as_loaded() {
    assertTrue(isLoaded);
    CoordinatorRuntimeEffect.Send earlier = fetch;
    changePartition(/* uncleanEpoch= */ 0, /* isr= */ List.of(2));
    fetch = earlier;

    respondToFetch(responseWithHighWatermark(2));
    respondToFetch(responseWithHighWatermark(2));
    tickAt(0);

    assertFalse(isLoaded);
  }

  @Test
  void the_standby_is_not_caught_up_until_it_reaches_the_high_watermark_of_the_last_compaction() {
    deliverRecords(2, 4, compactedTo(6, /* tombstonesRemovedBelow= */ 0));
    assertFalse(host().isCaughtUp());

    deliverRecords(4, 6, compactedTo(6, /* tombstonesRemovedBelow= */ 0));
    assertTrue(host().isCaughtUp());
  }

  @Test
  void a_slow_query_succeeds_after_20_seconds_but_times_out_after_30_seconds() {
    becomeIdle();
    List<ErrorCode> results = new ArrayList<>();
    for (int i = 0; i < 2; i++) {
      ByteBuffer query = LengthPrefixedList.join(List.of(ByteBuffer.allocate(1)));
      standby.handleRequest(
          new RunQueries(PARTITION, false, 0, query), it -> results.add(it.error()));
    }

    standby.atTime(20_000_000_000L, AgreedTime.exactly(0)).handleTimePassed();
    slowQueries.get(0).run();
    standby.atTime(30_000_000_000L, AgreedTime.exactly(0)).handleTimePassed();

    assertEquals(List.of(ErrorCode.NONE, ErrorCode.REQUEST_TIMED_OUT), results);
  }

  @Test
  void a_watch_beyond_the_limit_is_rejected_but_a_query_is_still_served() {
    becomeIdle();
    List<ErrorCode> results = new ArrayList<>();
    for (int i = 0; i <= SessionRequest.MAX_WATCHES + 1; i++) {
      SessionRequest request =
          i <= SessionRequest.MAX_WATCHES
              ? new WatchQuery(PARTITION, 0, LengthPrefixedList.EMPTY)
              : new RunQueries(PARTITION, false, 0, LengthPrefixedList.EMPTY);
      standby.handleRequest(request, it -> results.add(it.error()));
    }

    assertEquals(List.of(ErrorCode.OVERLOADED, ErrorCode.NONE), results);
  }

  /** Ends the waiting fetch without records. */
  private void becomeIdle() {
    respondToFetch(responseWithHighWatermark(host().appliedOffset()));
  }

  private boolean fetchesBatch() {
    return ((FetchRequest) fetch.request()).minBytes() == ApplyBatching.MIN_BYTES;
  }

  /** Sends a local read, and returns a list that receives the offset that its response reflects. */
  private List<Long> readLocally() {
    List<Long> position = new ArrayList<>();
    var read = new RunQueries(PARTITION, /* linearizable= */ false, 0, LengthPrefixedList.EMPTY);
    execute(standby.handleRequest(read, response -> position.add(host().appliedOffset())));
    return position;
  }

  private void leaderReportsHighWatermark(long offset) {
    var response = responseWithHighWatermark(offset);
    execute(standby.handleResponse(requestToLeader.requestId(), response));
  }

  @Test
  void a_follower_without_readers_fetches_in_batches_only_while_records_keep_arriving() {
    assertTrue(fetchesBatch());

    becomeIdle();
    assertFalse(fetchesBatch());
    assertEquals(List.of(2L), readLocally());
    assertNull(requestToLeader);
  }

  @Test
  void a_watch_supersedes_the_batch_fetch_whose_late_response_is_then_ignored() {
    CoordinatorRuntimeEffect.Send batchFetch = fetch;

    execute(
        standby.handleRequest(
            new WatchQuery(PARTITION, 2, LengthPrefixedList.EMPTY), response -> {}));
    assertFalse(fetchesBatch());

    fetch = batchFetch;
    deliverRecords(2, 4, FetchResponse.Cleaned.NONE);
    assertEquals(2, host().appliedOffset());
    assertNull(fetch);
  }

  @Test
  void the_first_local_reads_after_batching_wait_for_the_latest_offset_but_later_ones_do_not() {
    List<Long> first = readLocally();
    List<Long> second = readLocally();
    leaderReportsHighWatermark(4);
    assertThat(first).isEmpty();

    deliverRecords(2, 4, FetchResponse.Cleaned.NONE);
    assertEquals(List.of(4L), first);
    assertEquals(List.of(4L), second);

    tickAt(60);
    deliverRecords(4, 6, FetchResponse.Cleaned.NONE);
    assertFalse(fetchesBatch());
    assertEquals(List.of(6L), readLocally());
  }

  @Test
  void a_local_read_also_waits_if_a_watch_has_only_just_ended_the_batching() {
    execute(
        standby.handleRequest(
            new WatchQuery(PARTITION, 2, LengthPrefixedList.EMPTY), response -> {}));

    assertThat(readLocally()).isEmpty();
  }

  @Test
  void the_first_local_read_after_batching_succeeds_soon_although_the_leader_is_unreachable() {
    List<Long> position = readLocally();
    assertEquals(ApplyBatching.CATCH_UP_NANOS, standby.nextDeadline());

    execute(standby.atTime(standby.nextDeadline(), AgreedTime.exactly(0)).handleDeadline());

    assertEquals(List.of(2L), position);
  }

  @Test
  void batching_resumes_long_after_the_last_local_read() {
    becomeIdle();
    readLocally();

    standby.atTime(ApplyBatching.AFTER_LOCAL_READ_NANOS, AgreedTime.exactly(0));
    deliverRecords(2, 4, FetchResponse.Cleaned.NONE);

    assertTrue(fetchesBatch());
  }

  private void restartFromCheckpoint() {
    execute(standby.prepareStop(() -> {}));
    start();
  }

  private void respondToCheckpointValidation(FetchResponse.Cleaned compacted) {
    changePartition(/* uncleanEpoch= */ 0, /* isr= */ List.of(1, 2));
    respondToFetch(responseWithHighWatermark(2));
    deliverRecords(0, 2, compacted);
  }

  private void tickAt(long seconds) {
    execute(standby.atTime(seconds * 1_000_000_000L, AgreedTime.exactly(0)).handleTimePassed());
  }

  @Test
  void compaction_is_allowed_only_after_the_standby_has_loaded() {
    compactionLimits.clear();
    start();
    changePartition(/* uncleanEpoch= */ 0, /* isr= */ List.of(1, 2));

    tickAt(1);
    assertThat(compactionLimits).isEmpty();

    deliverRecords(0, 2, FetchResponse.Cleaned.NONE);
    tickAt(2);
    assertThat(compactionLimits).hasSize(1);
  }

  @Test
  void after_a_graceful_stop_the_standby_resumes_from_its_checkpoint() {
    restartFromCheckpoint();
    respondToCheckpointValidation(FetchResponse.Cleaned.NONE);

    assertEquals(2, host().appliedOffset());
    assertEquals(2, fetchOffset());
  }

  @Test
  void a_checkpoint_is_written_when_the_log_has_grown_by_the_checkpoint_interval() {
    tickAt(1);
    assertNull(checkpoint);

    deliverRecords(2, 100, FetchResponse.Cleaned.NONE);
    tickAt(2);
    assertEquals(100, checkpoint.origin().offset());
  }

  @Test
  void a_checkpoint_older_than_the_last_compaction_is_deleted_if_it_cannot_be_replaced() {
    execute(standby.prepareStop(() -> {}));
    isDiskFull = true;
    deliverRecords(2, 4, compactedTo(4, /* tombstonesRemovedBelow= */ 0));
    tickAt(1);
    tickAt(31);

    assertNull(checkpoint);
  }

  @Test
  void a_checkpoint_beyond_the_log_end_is_deleted_and_the_whole_log_is_replayed() {
    restartFromCheckpoint();
    changePartition(/* uncleanEpoch= */ 0, /* isr= */ List.of(1, 2));
    respondToFetch(FetchResponse.failed(ErrorCode.OFFSET_OUT_OF_RANGE, 2, 0));
    tickAt(1);

    assertEquals(0, fetchOffset());
    assertNull(checkpoint);
  }

  @Test
  void a_checkpoint_above_the_high_watermark_is_abandoned_only_after_a_timeout() {
    restartFromCheckpoint();
    changePartition(/* uncleanEpoch= */ 0, /* isr= */ List.of(1, 2));
    respondToFetch(responseWithHighWatermark(1));
    tickAt(60);
    assertEquals(2, fetchOffset());
    assertFalse(host().isCaughtUp());

    respondToFetch(responseWithHighWatermark(1));
    assertEquals(0, fetchOffset());
  }

  @Test
  void while_the_log_serves_no_records_the_checkpoint_is_abandoned_only_after_a_timeout() {
    restartFromCheckpoint();
    changePartition(/* uncleanEpoch= */ 0, /* isr= */ List.of(1, 2));
    respondToFetch(responseWithHighWatermark(2));
    respondToFetch(responseWithHighWatermark(1));
    tickAt(60);
    assertEquals(2, fetchOffset());

    respondToFetch(FetchResponse.failed(ErrorCode.OFFSET_NOT_AVAILABLE, 2, 0));
    assertEquals(0, fetchOffset());
  }

  @Test
  void a_checkpoint_from_before_an_unclean_election_is_ignored() {
    restartFromCheckpoint();
    changePartition(/* uncleanEpoch= */ 1, /* isr= */ List.of(1, 2));

    assertEquals(0, fetchOffset());
  }

  @Test
  void a_checkpoint_from_before_a_tombstone_that_compaction_removed_is_ignored() {
    restartFromCheckpoint();
    respondToCheckpointValidation(compactedTo(4, /* tombstonesRemovedBelow= */ 3));

    assertEquals(0, fetchOffset());
  }

  @Test
  void an_undecodable_checkpoint_is_reported_as_damaged_and_the_whole_log_is_replayed() {
    restartFromCheckpoint();
    isOwnPartMalformed = true;

    assertRestartReportsDamageAndReadsWholeLog();
  }

  @Test
  void a_truncated_checkpoint_is_reported_as_damaged_and_the_whole_log_is_replayed() {
    restartFromCheckpoint();
    checkpoint.fields().limit(20);

    assertRestartReportsDamageAndReadsWholeLog();
  }

  @ParameterizedTest(name = "{0}")
  @CsvSource({
    "negative record length, 41, -1",
    "huge record length, 41, 2147483647",
    "wrong count of replies, 70, 2",
    "huge reply length, 74, 2147483647"
  })
  void
      a_checkpoint_with_an_invalid_length_or_count_is_reported_as_damaged_and_the_whole_log_is_replayed(
          String damage, int position, int value) {
    var replies =
        ReplicatedSession.Replies.of(
            /* offset= */ 1,
            /* secret= */ 7,
            /* acknowledgedBelow= */ 0,
            /* firstSequence= */ 0,
            List.of(ByteBuffer.allocate(3)));
    ((LogApplier) host())
        .runtimeRecords.sessions.put(1L, ReplicatedSession.withRecord(null, 1, replies));
    restartFromCheckpoint();
    new CheckpointReader(checkpoint).fields.readBytes().putInt(position, value);

    assertRestartReportsDamageAndReadsWholeLog();
  }

  private void assertRestartReportsDamageAndReadsWholeLog() {
    respondToCheckpointValidation(FetchResponse.Cleaned.NONE);

    assertEquals(0, fetchOffset());
    assertTrue(host().isRebuild());
    assertThat(warnings).singleElement().asString().contains("its checkpoint is damaged");
  }
}
