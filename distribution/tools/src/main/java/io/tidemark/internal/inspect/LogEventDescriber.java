package io.tidemark.internal.inspect;

import io.tidemark.internal.format.Voter;
import io.tidemark.internal.log.LogEvent;
import io.tidemark.internal.log.LogEvent.BatchesAppended;
import io.tidemark.internal.log.LogEvent.HighWatermarkCheckpointed;
import io.tidemark.internal.log.LogEvent.LeaderEpochStarted;
import io.tidemark.internal.log.LogEvent.LogRestarted;
import io.tidemark.internal.log.LogEvent.LogStartAdvanced;
import io.tidemark.internal.log.LogEvent.LogTruncated;
import io.tidemark.internal.log.LogEvent.SnapshotInstalled;
import io.tidemark.internal.log.LogEvent.SnapshotTaken;
import io.tidemark.internal.log.LogEvent.VoteRecorded;
import io.tidemark.internal.log.LogEvent.VotersRecorded;
import io.tidemark.internal.log.QuorumLogSnapshot;
import io.tidemark.internal.record.CorruptRecordException;
import io.tidemark.internal.record.ParsedBatches;
import io.tidemark.internal.record.RecordBatch;
import io.tidemark.internal.storage.segment.StoredEntry;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Converts a journal entry and its {@link LogEvent} into an {@link InspectedEntry} with a readable
 * event name and named fields, so that {@code tidemark log dump} can print it without knowing each
 * event type.
 */
final class LogEventDescriber {
  private final Map<String, Object> fields = new LinkedHashMap<>();
  private List<RecordBatch> batches = List.of();
  private String kind = "";

  private LogEventDescriber() {}

  /**
   * Describes the journal entry at a byte position of a segment file.
   *
   * @param event the decoded entry, or null if the entry is unreadable or is not a log event
   */
  static InspectedEntry describe(
      StoredEntry entry, Path file, long position, @Nullable LogEvent event) {
    LogEventDescriber describer = new LogEventDescriber();
    if (event != null) {
      describer.describeEvent(event);
    }
    return new InspectedEntry(
        entry.sequenceNr(),
        entry.timestamp(),
        file.toString(),
        position,
        entry.serializerId(),
        entry.manifest(),
        entry.payload().remaining(),
        describer.kind,
        describer.fields,
        describer.batches);
  }

  private void describeEvent(LogEvent event) {
    switch (event) {
      case BatchesAppended e -> {
        withKind("batches-appended").withField("highWatermark", e.highWatermark());
        batches = batchesOf(e.content());
      }
      case LeaderEpochStarted e ->
          withKind("leader-epoch-started")
              .withField("epoch", e.epoch())
              .withField("startOffset", e.startOffset());
      case LogTruncated e -> withKind("log-truncated").withField("endOffset", e.endOffset());
      case LogRestarted e -> {
        withKind("log-restarted").withField("startOffset", e.startOffset());
        if (e.cleanedHighWatermark() > 0) {
          withField("cleanedHighWatermark", e.cleanedHighWatermark());
        }
      }
      case LogEvent.CompactionStarted e ->
          withKind("cleaning-started").withField("erases", e.erasesWriteAhead());
      case LogEvent.CompactionStopped _ -> withKind("cleaning-stopped");
      case LogEvent.CompactionRecorded e ->
          withKind("cleaning-recorded")
              .withField("firstDirtyOffset", e.scan().firstDirtyOffset())
              .withField("erasedUntil", e.erasure().erasedUntilMs());
      case LogEvent.BatchesCompacted e -> {
        withKind("batches-cleaned");
        batches = batchesOf(e.content());
        if (e.completedRange() != null) {
          withField("endOffset", e.completedRange().endOffset())
              .withField("cleanedHighWatermark", e.completedRange().highWatermark());
        }
      }
      case HighWatermarkCheckpointed e ->
          withKind("high-watermark-checkpointed").withField("highWatermark", e.highWatermark());
      case LogEvent.ProducersLearned e ->
          withKind("producers-learned").withField("producers", e.producers().asMap().size());
      case LogEvent.ProducersAged e ->
          withKind(e.expiresIdleProducers() ? "producers-expired" : "producers-aged")
              .withField("highWatermark", e.highWatermark());
      case LogStartAdvanced e ->
          withKind("log-start-advanced").withField("startOffset", e.startOffset());
      case SnapshotTaken e ->
          withKind("snapshot-taken")
              .withField("startOffset", e.startOffset())
              .addSnapshotFields(e.snapshot());
      case SnapshotInstalled e -> withKind("snapshot-installed").addSnapshotFields(e.snapshot());
      case VoteRecorded e -> {
        withKind("vote-recorded")
            .withField("epoch", e.vote().epoch())
            .withField("leaderId", e.vote().leaderId());
        withField("votedFor", e.vote().votedFor())
            .withField("votedDirectory", e.vote().votedDirectory());
      }
      case VotersRecorded e -> withKind("voters-recorded").addVotersField(e.voters());
    }
  }

  private void addSnapshotFields(QuorumLogSnapshot snapshot) {
    withField("endOffset", snapshot.endOffset()).withField("epoch", snapshot.epoch());
    withField("contentBytes", snapshot.content().remaining()).addVotersField(snapshot.voters());
  }

  private void addVotersField(List<Voter> voters) {
    withField(
        "voters",
        voters.stream().map(it -> it.id() + " " + it.directoryId() + " " + it.address()).toList());
  }

  /**
   * Parses an event's record batches. Returns an empty list if they are corrupt, which the replay
   * of the log reports as damage.
   */
  private static List<RecordBatch> batchesOf(ParsedBatches content) {
    try {
      return content.list();
    } catch (CorruptRecordException e) {
      return List.of();
    }
  }

  private LogEventDescriber withKind(String name) {
    kind = name;
    return this;
  }

  /**
   * Adds a field to the description. Values other than numbers and lists are converted to strings.
   */
  private LogEventDescriber withField(String name, @Nullable Object value) {
    fields.put(
        name, value instanceof Number || value instanceof List ? value : toStringOrNull(value));
    return this;
  }

  private static @Nullable String toStringOrNull(@Nullable Object value) {
    return value == null ? null : value.toString();
  }
}
