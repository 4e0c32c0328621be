package io.tidemark.internal.log;

import static io.tidemark.internal.log.TestBatch.records;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.internal.format.DatedRange;
import io.tidemark.internal.format.Voter;
import io.tidemark.internal.log.LogEvent.BatchesAppended;
import io.tidemark.internal.log.LogEvent.HighWatermarkCheckpointed;
import io.tidemark.internal.log.LogEvent.LeaderEpochStarted;
import io.tidemark.internal.log.LogEvent.LogRestarted;
import io.tidemark.internal.log.LogEvent.LogStartAdvanced;
import io.tidemark.internal.log.LogEvent.LogTruncated;
import io.tidemark.internal.log.LogEvent.QuorumVote;
import io.tidemark.internal.log.LogEvent.SnapshotInstalled;
import io.tidemark.internal.log.LogEvent.SnapshotTaken;
import io.tidemark.internal.log.LogEvent.VoteRecorded;
import io.tidemark.internal.log.LogEvent.VotersRecorded;
import io.tidemark.internal.log.LogFixtures.InMemoryLog;
import io.tidemark.internal.log.actor.LogSerializer;
import io.tidemark.internal.log.index.RetentionTimeline;
import io.tidemark.internal.record.encoding.Crc32cCombiner;
import io.tidemark.internal.record.encoding.NewerFormatException;
import java.nio.ByteBuffer;
import java.util.HexFormat;
import java.util.List;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** The bytes of events and states. The ones written out here are on disks: they never change. */
class LogCodecTest {
  private static final UUID DIRECTORY = new UUID(0x0102030405060708L, 0x090a0b0c0d0e0f10L);

  static Stream<Arguments> frozen() {
    return Stream.of(
        Arguments.of(
            new BatchesAppended(records(1).at(5).inEpoch(3), 4).withWriteTime(6),
            "01"
                + "01"
                + "00000010"
                + "0000000000000004"
                + "0000000000000006"
                + "0000000000000005"
                + "0000003a"
                + "00000003"
                + "02"
                + "af1cc5b6"
                + "0000"
                + "00000000"
                + "0000018bcfe56800"
                + "0000018bcfe56800"
                + "ffffffffffffffff"
                + "ffff"
                + "ffffffff"
                + "00000001"
                + "100000000104723500"),
        Arguments.of(
            new LeaderEpochStarted(7, 12),
            "01" + "02" + "0000000c" + "00000007" + "000000000000000c"),
        Arguments.of(new LogTruncated(12), "01" + "03" + "00000008" + "000000000000000c"),
        Arguments.of(new LogRestarted(12), "01" + "04" + "00000008" + "000000000000000c"),
        Arguments.of(
            new HighWatermarkCheckpointed(12), "01" + "05" + "00000008" + "000000000000000c"),
        Arguments.of(new LogStartAdvanced(12), "01" + "06" + "00000008" + "000000000000000c"),
        Arguments.of(
            new VoteRecorded(
                new QuorumVote(/* epoch= */ 9, /* leaderId= */ 1, /* votedFor= */ 2, DIRECTORY)),
            "01"
                + "07"
                + "00000021"
                + "0000001d"
                + "00000009"
                + "00000001"
                + "00000002"
                + "01"
                + "0102030405060708090a0b0c0d0e0f10"),
        Arguments.of(
            new VoteRecorded(
                new QuorumVote(
                    /* epoch= */ 9,
                    /* leaderId= */ -1,
                    /* votedFor= */ -1,
                    /* votedDirectory= */ null)),
            "01" + "07" + "00000011" + "0000000d" + "00000009" + "ffffffff" + "ffffffff" + "00"),
        Arguments.of(
            new VotersRecorded(List.of(new Voter(1, DIRECTORY, "a:1"))),
            "01"
                + "08"
                + "00000023"
                + "00000001"
                + "0000001b"
                + "00000001"
                + "0102030405060708090a0b0c0d0e0f10"
                + "00000003"
                + "613a31"),
        Arguments.of(
            new SnapshotTaken(snapshot(), 8),
            "01" + "09" + "00000041" + "0000000000000008" + SNAPSHOT_BYTES),
        Arguments.of(new SnapshotInstalled(snapshot()), "01" + "0a" + "00000039" + SNAPSHOT_BYTES));
  }

  private static final String SNAPSHOT_BYTES =
      "00000035"
          + "000000000000000c"
          + "00000007"
          + "00000001"
          + "0000001b"
          + "00000001"
          + "0102030405060708090a0b0c0d0e0f10"
          + "00000003"
          + "613a31"
          + "00000002"
          + "2a2b";

  private static QuorumLogSnapshot snapshot() {
    return new QuorumLogSnapshot(
        12, 7, List.of(new Voter(1, DIRECTORY, "a:1")), ByteBuffer.wrap(new byte[] {0x2a, 0x2b}));
  }

  private static ByteBuffer encoded(LogEvent event) {
    ByteBuffer out = ByteBuffer.allocate(LogEventCodec.sizeOf(event));
    LogEventCodec.encode(event, out);
    return out.flip();
  }

  private static String hex(ByteBuffer bytes) {
    byte[] all = new byte[bytes.remaining()];
    bytes.duplicate().get(all);
    return HexFormat.of().formatHex(all);
  }

  @ParameterizedTest
  @MethodSource("frozen")
  void the_binary_format_of_events_is_stable(LogEvent event, String bytes) {
    assertEquals(bytes, hex(encoded(event)));
    assertEquals(event, LogEventCodec.decode(ByteBuffer.wrap(HexFormat.of().parseHex(bytes))));
  }

  @Test
  void an_event_with_a_newer_version_or_unknown_kind_fails_with_a_newer_format_exception() {
    ByteBuffer version = ByteBuffer.wrap(new byte[] {2, 3, 0, 0});
    ByteBuffer kind = ByteBuffer.wrap(new byte[] {1, 99, 0, 0, 0, 0});

    assertTrue(newer(version).contains("log event has version 2"), newer(version));
    assertTrue(newer(kind).contains("log event of unknown kind 99"), newer(kind));
  }

  private static String newer(ByteBuffer event) {
    return assertThrows(NewerFormatException.class, () -> LogEventCodec.decode(event.duplicate()))
        .getMessage();
  }

  /** As a later release would write it: with a field more behind those of today. */
  @ParameterizedTest
  @MethodSource("frozen")
  void fields_of_a_later_release_are_skipped(LogEvent event, String bytes) {
    ByteBuffer today = encoded(event);
    int fields = today.getInt(2);
    ByteBuffer later = ByteBuffer.allocate(today.limit() + 7);

    // The zeros stand for an empty optional field, which a later release would have to write.
    later.put(today.slice(0, 6 + fields)).put(new byte[] {0, 0, 0, 0, 7, 7, 7});
    later.put(today.position(6 + fields)).putInt(2, fields + 7);

    assertEquals(event, LogEventCodec.decode(later.flip()));
  }

  @ParameterizedTest
  @MethodSource("frozen")
  void a_truncated_event_is_rejected(LogEvent event, String bytes) {
    if (event instanceof BatchesAppended) {
      return;
    }
    ByteBuffer all = encoded(event);

    for (int length = 0; length < all.limit(); length++) {
      ByteBuffer part = all.slice(0, length);
      assertThrows(IllegalArgumentException.class, () -> LogEventCodec.decode(part));
    }
  }

  private static InMemoryLog written() {
    InMemoryLog log = new InMemoryLog();
    log.add(new VotersRecorded(List.of(new Voter(1, DIRECTORY, "host:1"))));
    log.add(new LeaderEpochStarted(1, 0));
    log.add(
        new BatchesAppended(
            records(3).at(0).fromProducer(77, /* baseSequence= */ 0).inEpoch(1), 0));
    log.add(
        new BatchesAppended(
            records(2).at(3).fromProducer(77, /* baseSequence= */ 3).inEpoch(1), 3));
    log.add(new LogTruncated(3));
    log.add(new BatchesAppended(records(4).at(3).inEpoch(2), 3));
    log.add(
        new VoteRecorded(
            new QuorumVote(/* epoch= */ 9, /* leaderId= */ 1, /* votedFor= */ 2, DIRECTORY)));
    return log;
  }

  @Test
  void a_state_survives_a_round_trip() {
    LogState state = written().state();
    ByteBuffer bytes = ByteBuffer.allocate(LogStateCodec.sizeOf(state));

    LogStateCodec.encode(state, bytes);

    assertEquals(0, bytes.remaining());
    assertEquals(state, LogStateCodec.decode(bytes.flip()));
  }

  @Test
  void the_retention_timeline_follows_all_fields_that_the_first_release_reads() {
    LogState state = written().state();
    String without = hex(encoded(state.with(RetentionTimeline.EMPTY)));

    // The version and the length of the fields take the first ten digits.
    assertEquals(
        without.substring(10)
            // No hourly high watermarks, and an empty compaction history.
            + "00".repeat(4 + 36 + 57 + 8)
            + "7fffffffffffffff"
            + "00".repeat(8)
            // One undated range, and no recent one.
            + "00000001"
            + "0000000000000007"
            + "7fffffffffffffff"
            + "0000018bcfe56800"
            + "00",
        hex(encoded(state)).substring(10));
  }

  @Test
  void the_records_of_a_snapshot_without_a_timeline_do_not_expire_until_they_are_dated() {
    LogState state = written().state().with(RetentionTimeline.EMPTY);

    LogState decoded = LogStateCodec.decode(encoded(state));

    assertEquals(0, decoded.startAfterRetention(-1, Long.MAX_VALUE, /* maxOffset= */ 7));
    assertEquals(7, decoded.timeline().dated(5).endOfRecordsBefore(Long.MAX_VALUE));
  }

  @Test
  void the_original_times_of_copied_batches_survive_a_round_trip() {
    var batches = new BatchesAppended(records(2).at(5).inEpoch(3), 4).content();
    var event =
        new BatchesAppended(batches, 4, 6, List.of(new DatedRange(6, 1, 2), DatedRange.at(7, 3)));

    assertEquals(event, LogEventCodec.decode(encoded(event)));
  }

  private static ByteBuffer encoded(LogState state) {
    ByteBuffer bytes = ByteBuffer.allocate(LogStateCodec.sizeOf(state));
    LogStateCodec.encode(state, bytes);
    return bytes.flip();
  }

  @Test
  void the_binary_format_of_the_state_is_stable() {
    LogState state = written().state().with(RetentionTimeline.EMPTY);
    ByteBuffer bytes = ByteBuffer.allocate(LogStateCodec.sizeOf(state));

    LogStateCodec.encode(state, bytes);

    assertEquals(
        "01"
            + "0000017a"
            + "0000000000000007"
            + "0000000000000000"
            + "0000000000000007"
            + "0000000000000003"
            + "0000000000000108"
            + "00000002"
            + "00000001"
            + "0000000000000000"
            + "00000002"
            + "0000000000000003"
            + "00000001"
            + "000000000000004d"
            + "0000001e"
            + "00000001"
            + "0000"
            + "00000000"
            + "00000002"
            + "0000000000000000"
            + "0000000000000002"
            + "0000001d"
            + "00000009"
            + "00000001"
            + "00000002"
            + "01"
            + "0102030405060708090a0b0c0d0e0f10"
            + "00000001"
            + "ffffffffffffffff"
            + "00000001"
            + "0000001e"
            + "00000001"
            + "0102030405060708090a0b0c0d0e0f10"
            + "00000006"
            + "686f73743a31"
            + "00000014"
            + "0000000000000000"
            + "ffffffff"
            + "00000000"
            + "00000000"
            + "ffffffff"
            + "00000002"
            + "0000000000000000"
            + "0000000000000003"
            + "0000000000000000"
            + "0000018bcfe56800"
            + "0000018bcfe56800"
            + "0000000000000003"
            + "0000000000000006"
            + "00000000000000a7"
            + "8000000000000000"
            + "8000000000000000"
            + "00000001"
            + "0000000000000003"
            + "0000000000000005"
            + "0000000000000108"
            + "0000018bcfe56800"
            + "0000018bcfe56800"
            // No transactions.
            + "00".repeat(24)
            // The log knows all its producers.
            + "00",
        hex(bytes.flip()));
  }

  private static ByteBuffer together(ByteBuffer... batches) {
    ByteBuffer all = ByteBuffer.allocate(1 << 20);
    Stream.of(batches).forEach(all::put);
    return all.flip();
  }

  static Stream<ByteBuffer> mixtures() {
    ByteBuffer small = records(3).at(0).inEpoch(1);
    ByteBuffer large =
        LogFixtures.largeBatch(/* epoch= */ 1, /* baseOffset= */ 3, /* bytes= */ 40_000);
    ByteBuffer larger =
        LogFixtures.largeBatch(/* epoch= */ 1, /* baseOffset= */ 4, /* bytes= */ 300_001);
    return Stream.of(
        small,
        large,
        together(small.duplicate(), large.duplicate(), larger.duplicate(), small.duplicate()),
        together(large.duplicate(), small.duplicate(), small.duplicate()));
  }

  @ParameterizedTest
  @MethodSource("mixtures")
  void the_checksum_of_an_event_matches_its_bytes(ByteBuffer batches) {
    BatchesAppended event = new BatchesAppended(batches, 0);
    ByteBuffer bytes = ByteBuffer.allocate(LogEventCodec.sizeOf(event) + 7).position(7);
    LogEventCodec.encode(event, bytes);

    int sum = new LogSerializer(null).checksum(event, bytes, 7, bytes.position());

    assertEquals(Crc32cCombiner.checksum(bytes, 7, bytes.position()), sum);
  }

  @Test
  void bytes_corrupted_after_batch_validation_do_not_get_a_matching_checksum() {
    BatchesAppended event =
        new BatchesAppended(
            LogFixtures.largeBatch(/* epoch= */ 1, /* baseOffset= */ 0, /* bytes= */ 40_000), 0);
    ByteBuffer bytes = ByteBuffer.allocate(LogEventCodec.sizeOf(event));
    LogEventCodec.encode(event, bytes);
    int checked = Crc32cCombiner.checksum(bytes, 0, bytes.position());
    bytes.put(20_000, (byte) ~bytes.get(20_000));

    assertEquals(checked, new LogSerializer(null).checksum(event, bytes, 0, bytes.position()));
  }
}
