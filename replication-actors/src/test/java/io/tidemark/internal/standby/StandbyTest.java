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
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.protocol.LengthPrefixedList;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.metadata.MetadataRecord;
import io.tidemark.internal.protocol.metadata.PartitionState;
import io.tidemark.internal.protocol.replica.FetchRequest;
import io.tidemark.internal.protocol.replica.FetchResponse;
import io.tidemark.internal.protocol.replica.SessionRequest;
import io.tidemark.internal.record.Record;
import io.tidemark.internal.record.RecordBatchBuilder;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** When a follower's state no longer fits its log. The simulator checks all other rules. */
class StandbyTest {
  private static final PartitionId PARTITION = new PartitionId(new UUID(1, 1), 0);

  /** Follows, and remembers its checkpoint as a journal does. */
  private final class Follower implements ReplicatedState {
    private final ReplicatedStateContext host;

    Follower(ReplicatedStateContext host) {
      this.host = host;
      hosts.add(host);
    }

    @Override
    public ByteBuffer restoreCheckpoint() {
      if (isOwnPartMalformed && !host.isReload()) {
        throw new IllegalArgumentException("the bytes end inside a number");
      }
      return host.isReload() ? null : checkpoint;
    }

    @Override
    public void apply(Record record, Object attachment) {}

    @Override
    public void lead(ReplicatedStateLog log) {
      throw new UnsupportedOperationException("it only follows");
    }

    @Override
    public void stepDown() {
      throw new UnsupportedOperationException("it only follows");
    }

    @Override
    public ByteBuffer command(ByteBuffer command) {
      throw new UnsupportedOperationException("it only follows");
    }

    @Override
    public ByteBuffer refusal(ErrorCode error, String reason) {
      throw new UnsupportedOperationException("no call fails");
    }

    @Override
    public void query(ByteBuffer query, Consumer<ByteBuffer> answer) {
      slowQueries.add(() -> answer.accept(query));
    }
  }

  private final List<ReplicatedStateContext> hosts = new ArrayList<>();
  private final List<Runnable> slowQueries = new ArrayList<>();
  private final List<String> warnings = new ArrayList<>();
  private boolean isOwnPartMalformed;
  private ByteBuffer checkpoint;
  private MetadataImage image = MetadataImage.EMPTY;
  private Standby standby;

  /** The newest fetch; null when it was answered. */
  private CoordinatorRuntimeEffect.Send fetch;

  StandbyTest() {
    add(new MetadataRecord.TopicCreated("__journal", PARTITION.topicId(), Map.of()));
    start();
    elected(0, List.of(1, 2));
    fetched(0, 2, FetchResponse.Cleaned.NONE);
  }

  private void add(MetadataRecord record) {
    image = image.apply(image.nextOffset(), record);
  }

  private void start() {
    standby = new Standby(new Standby.Setup(1, PARTITION, Follower::new, status -> {}, 1), 0);
  }

  private void take(List<CoordinatorRuntimeEffect> effects) {
    for (CoordinatorRuntimeEffect effect : effects) {
      fetch = effect instanceof CoordinatorRuntimeEffect.Send send ? send : fetch;
      if (effect instanceof CoordinatorRuntimeEffect.Report report && report.warning()) {
        warnings.add(report.message());
      }
    }
  }

  private void elected(int uncleanEpoch, List<Integer> isr) {
    add(
        new MetadataRecord.PartitionChanged(
            PARTITION,
            new PartitionState(
                List.of(1, 2),
                isr,
                List.of(),
                2,
                uncleanEpoch,
                (int) image.nextOffset(),
                false,
                List.of(),
                List.of(),
                List.of(),
                uncleanEpoch,
                false)));
    fetch = null;
    take(standby.imageChanged(image));
  }

  private void answer(FetchResponse response) {
    long id = fetch.requestId();
    fetch = null;
    take(standby.answered(id, response));
  }

  private void fetched(long from, long to, FetchResponse.Cleaned cleaned) {
    RecordBatchBuilder batch = new RecordBatchBuilder(Compression.NONE, 256);
    for (long offset = from; offset < to; offset++) {
      batch.append(0, ByteBuffer.wrap(new byte[] {1}), LengthPrefixedList.NONE, List.of());
    }
    answer(FetchResponse.of(to, 0, 2, 0).withRecords(batch.build(from, 0)).with(cleaned));
  }

  private long fetchOffset() {
    return ((FetchRequest) fetch.request()).fetchOffset();
  }

  private ReplicatedStateContext host() {
    return hosts.get(hosts.size() - 1);
  }

  @Test
  void after_an_unclean_election_it_loads_again_when_its_replica_is_in_sync() {
    elected(1, List.of(2));
    assertNull(fetch);

    elected(1, List.of(1, 2));

    assertEquals(0, fetchOffset());
    assertEquals(2, hosts.size());
  }

  @Test
  void it_serves_nothing_below_the_cleaned_high_watermark() {
    fetched(2, 4, new FetchResponse.Cleaned(6, 1, 0, 6));
    assertFalse(host().isCaughtUp());

    fetched(4, 6, new FetchResponse.Cleaned(6, 1, 0, 6));
    assertTrue(host().isCaughtUp());
  }

  @Test
  void the_late_answer_of_a_query_counts_but_it_does_not_wait_for_ever() {
    List<ErrorCode> results = new ArrayList<>();
    for (int i = 0; i < 2; i++) {
      ByteBuffer query = LengthPrefixedList.join(List.of(ByteBuffer.allocate(1)));
      standby.asked(
          new SessionRequest(PARTITION, SessionRequest.Kind.READ_LOCAL, 0, 0, 0, 0, query),
          it -> results.add(it.error()));
    }

    standby.at(20_000_000_000L, AgreedTime.exactly(0)).timePassed();
    slowQueries.get(0).run();
    standby.at(30_000_000_000L, AgreedTime.exactly(0)).timePassed();

    assertEquals(List.of(ErrorCode.NONE, ErrorCode.REQUEST_TIMED_OUT), results);
  }

  @Test
  void watches_leave_room_for_reads() {
    List<ErrorCode> results = new ArrayList<>();
    for (int i = 0; i <= SessionRequest.MAX_WATCHES + 1; i++) {
      var kind =
          i <= SessionRequest.MAX_WATCHES
              ? SessionRequest.Kind.WATCH
              : SessionRequest.Kind.READ_LOCAL;
      standby.asked(
          new SessionRequest(PARTITION, kind, 0, 0, 0, 0, LengthPrefixedList.NONE),
          it -> results.add(it.error()));
    }

    assertEquals(List.of(ErrorCode.OVERLOADED, ErrorCode.NONE), results);
  }

  private void restartFromCheckpoint() {
    checkpoint = host().checkpoint();
    start();
  }

  @Test
  void it_continues_at_a_checkpoint_unless_that_is_ahead_of_the_log() {
    restartFromCheckpoint();
    elected(0, List.of(1, 2));
    assertEquals(2, fetchOffset());

    answer(FetchResponse.failed(ErrorCode.OFFSET_OUT_OF_RANGE, 2, 0));

    assertEquals(0, fetchOffset());
  }

  @Test
  void it_ignores_a_checkpoint_from_before_an_unclean_election() {
    restartFromCheckpoint();

    elected(1, List.of(1, 2));

    assertEquals(0, fetchOffset());
  }

  @Test
  void it_ignores_a_checkpoint_from_before_a_removed_tombstone() {
    restartFromCheckpoint();
    elected(0, List.of(1, 2));

    fetched(2, 4, new FetchResponse.Cleaned(4, 1, 3, 4));

    assertEquals(0, fetchOffset());
  }

  @Test
  void it_ignores_a_checkpoint_that_the_state_cannot_decode() {
    checkpoint = host().checkpoint();
    isOwnPartMalformed = true;

    assertRestartReportsDamageAndReadsWholeLog();
  }

  @Test
  void it_ignores_a_truncated_checkpoint() {
    checkpoint = host().checkpoint().limit(20);

    assertRestartReportsDamageAndReadsWholeLog();
  }

  @ParameterizedTest(name = "{0}")
  @CsvSource({
    "negative offset, 1, -1",
    "negative record length, 53, -1",
    "huge record length, 53, 2147483647",
    "wrong count of replies, 82, 2",
    "huge reply length, 86, 2147483647"
  })
  void it_ignores_a_checkpoint_with_a_wrong_number(String damage, int position, int value) {
    var records = new StandbyRuntimeRecords();
    var replies = ReplicatedSession.Replies.of(1, 7, 0, 0, List.of(ByteBuffer.allocate(3)));
    records.sessions.put(1L, ReplicatedSession.after(null, 1, replies));
    assertEquals(
        2, new StandbyRuntimeRecords().restore(records.checkpoint(2)), "without the " + damage);
    checkpoint = records.checkpoint(2).putInt(position, value);

    assertRestartReportsDamageAndReadsWholeLog();
  }

  private void assertRestartReportsDamageAndReadsWholeLog() {
    start();
    elected(0, List.of(1, 2));

    assertEquals(0, fetchOffset());
    assertTrue(host().isReload());
    assertThat(warnings).singleElement().asString().contains("its checkpoint is damaged");
  }
}
