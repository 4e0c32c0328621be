package io.tidemark.internal.inspect;

import org.jspecify.annotations.Nullable;
import io.tidemark.internal.format.Voter;
import io.tidemark.internal.journal.segment.StoredEntry;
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
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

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
  static InspectedEntry entryOf(StoredEntry entry, Path file, long position, @Nullable LogEvent event) {
    LogEventDescriber describer = new LogEventDescriber();
    if (event != null) {
      describer.read(event);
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

  private void read(LogEvent event) {
    if (event instanceof BatchesAppended e) {
      kind("batches-appended").with("highWatermark", e.highWatermark());
      batches = batchesOf(e.content());
    } else if (event instanceof LeaderEpochStarted e) {
      kind("leader-epoch-started").with("epoch", e.epoch()).with("startOffset", e.startOffset());
    } else if (event instanceof LogTruncated e) {
      kind("log-truncated").with("endOffset", e.endOffset());
    } else if (event instanceof LogRestarted e) {
      kind("log-restarted").with("startOffset", e.startOffset());
      if (e.cleanedHighWatermark() > 0) {
        with("cleanedHighWatermark", e.cleanedHighWatermark());
      }
    } else if (event instanceof LogEvent.CleaningStarted e) {
      kind("cleaning-started").with("erases", e.erases());
    } else if (event instanceof LogEvent.CleaningStopped) {
      kind("cleaning-stopped");
    } else if (event instanceof LogEvent.CleaningRecorded e) {
      kind("cleaning-recorded")
          .with("firstDirtyOffset", e.scan().firstDirty())
          .with("erasedUntil", e.erasure().since());
    } else if (event instanceof LogEvent.BatchesCleaned e) {
      kind("batches-cleaned");
      batches = batchesOf(e.content());
      if (e.completed() != null) {
        with("endOffset", e.completed().end())
            .with("cleanedHighWatermark", e.completed().highWatermark());
      }
    } else if (event instanceof HighWatermarkCheckpointed e) {
      kind("high-watermark-checkpointed").with("highWatermark", e.highWatermark());
    } else if (event instanceof LogEvent.ProducersLearned e) {
      kind("producers-learned").with("producers", e.earlier().ids().size());
    } else if (event instanceof LogEvent.ProducersAged e) {
      kind(e.forgets() ? "producers-expired" : "producers-aged")
          .with("highWatermark", e.highWatermark());
    } else if (event instanceof LogStartAdvanced e) {
      kind("log-start-advanced").with("startOffset", e.startOffset());
    } else if (event instanceof LogEvent.LocalStartAdvanced e) {
      kind("local-start-advanced").with("localStartOffset", e.localStartOffset());
    } else if (event instanceof LogEvent.RemotePartInstalled e) {
      kind("remote-part-installed")
          .with("startOffset", e.startOffset())
          .with("endOffset", e.endOffset());
    } else if (event instanceof SnapshotTaken e) {
      kind("snapshot-taken").with("startOffset", e.startOffset()).snapshot(e.snapshot());
    } else if (event instanceof SnapshotInstalled e) {
      kind("snapshot-installed").snapshot(e.snapshot());
    } else if (event instanceof VoteRecorded e) {
      kind("vote-recorded").with("epoch", e.vote().epoch()).with("leaderId", e.vote().leaderId());
      with("votedFor", e.vote().votedFor()).with("votedDirectory", e.vote().votedDirectory());
    } else if (event instanceof VotersRecorded e) {
      kind("voters-recorded").voters(e.voters());
    } else {
      throw new IllegalArgumentException("unknown event " + event);
    }
  }

  private void snapshot(QuorumLogSnapshot snapshot) {
    with("endOffset", snapshot.endOffset()).with("epoch", snapshot.epoch());
    with("contentBytes", snapshot.content().remaining()).voters(snapshot.voters());
  }

  private void voters(List<Voter> voters) {
    with(
        "voters",
        voters.stream().map(it -> it.id() + " " + it.directoryId() + " " + it.address()).toList());
  }

  /** Parses an event's record batches. Returns an empty list if they are corrupt, which the replay of the log reports as damage. */
  private static List<RecordBatch> batchesOf(ParsedBatches content) {
    try {
      return content.list();
    } catch (CorruptRecordException e) {
      return List.of();
    }
  }

  private LogEventDescriber kind(String name) {
    kind = name;
    return this;
  }

  /** Adds a field to the description. Values other than numbers and lists are converted to strings. */
  private LogEventDescriber with(String name, @Nullable Object value) {
    fields.put(name, value instanceof Number || value instanceof List ? value : text(value));
    return this;
  }

  private static @Nullable String text(@Nullable Object value) {
    return value == null ? null : value.toString();
  }
}
