package io.tidemark.internal.inspect;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.internal.format.Voter;
import io.tidemark.internal.log.CompactionHistory;
import io.tidemark.internal.log.ErasureProgress;
import io.tidemark.internal.log.LogEvent;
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
import io.tidemark.internal.log.QuorumLogSnapshot;
import io.tidemark.internal.log.producer.ProducerStates;
import io.tidemark.internal.storage.segment.StoredEntry;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class LogEventDescriberTest {
  private static final UUID DIRECTORY = new UUID(0, 5);
  private static final List<Voter> VOTERS = List.of(new Voter(1, DIRECTORY, "host:1"));
  private static final QuorumLogSnapshot SNAPSHOT =
      new QuorumLogSnapshot(40, 3, VOTERS, ByteBuffer.allocate(7));
  private static final List<LogEvent> ALL =
      List.of(
          new BatchesAppended(ByteBuffer.allocate(0), 8),
          new LeaderEpochStarted(3, 9),
          new LogTruncated(5),
          new LogRestarted(6),
          new HighWatermarkCheckpointed(7),
          new LogStartAdvanced(2),
          new SnapshotTaken(SNAPSHOT, 30),
          new SnapshotInstalled(SNAPSHOT),
          new VoteRecorded(
              new QuorumVote(/* epoch= */ 4, /* leaderId= */ -1, /* votedFor= */ 1, DIRECTORY)),
          new VotersRecorded(VOTERS),
          new LogEvent.CompactionStarted(true),
          new LogEvent.CompactionStopped(),
          new LogEvent.CompactionRecorded(0, CompactionHistory.Scan.NONE, ErasureProgress.NONE),
          new LogEvent.BatchesCompacted(
              new BatchesAppended(ByteBuffer.allocate(0), 8).content(), 8, null),
          new LogEvent.ProducersLearned(ProducerStates.EMPTY),
          new LogEvent.ProducersAged(1, true));

  private static InspectedEntry entry(LogEvent event) {
    StoredEntry stored =
        new StoredEntry(
            /* sequenceNr= */ 1,
            /* timestamp= */ 2,
            /* serializerId= */ 3,
            /* manifest= */ "m",
            /* eventManifest= */ "",
            /* writerUuid= */ "w",
            ByteBuffer.allocate(0));
    return LogEventDescriber.describe(stored, Path.of("segment"), 64, event);
  }

  private static Stream<Class<?>> kindsOf(Class<?> type) {
    return type.isSealed()
        ? Stream.of(type.getPermittedSubclasses()).flatMap(LogEventDescriberTest::kindsOf)
        : Stream.of(type);
  }

  @Test
  void every_log_event_type_is_described_with_a_distinct_name_and_its_fields() {
    Set<Class<?>> covered = ALL.stream().map(Object::getClass).collect(Collectors.toSet());
    Set<Class<?>> events = kindsOf(LogEvent.class).collect(Collectors.toSet());
    assertEquals(events, covered);

    for (LogEvent event : ALL) {
      InspectedEntry entry = entry(event);
      boolean hasContent =
          event.getClass().getRecordComponents().length > 0
              && !(event instanceof LogEvent.BatchesCompacted);
      assertTrue(!entry.event().isEmpty(), event::toString);
      assertEquals(hasContent, !entry.fields().isEmpty(), event::toString);
    }
    assertEquals(16, ALL.stream().map(event -> entry(event).event()).distinct().count());
    assertEquals(
        "{startOffset=30, endOffset=40, epoch=3, contentBytes=7, voters=[1 %s host:1]}"
            .formatted(DIRECTORY),
        entry(ALL.get(6)).fields().toString());
    assertEquals(
        "{epoch=4, leaderId=-1, votedFor=1, votedDirectory=%s}".formatted(DIRECTORY),
        entry(ALL.get(8)).fields().toString());
  }

  @Test
  void an_entry_that_is_not_a_log_event_has_no_event_name_and_no_fields() {
    assertEquals("", entry(null).event());
    assertTrue(entry(null).fields().isEmpty());
  }
}
