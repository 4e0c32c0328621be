package io.tidemark.internal.log;

import io.tidemark.internal.format.EarlierProducers;
import io.tidemark.internal.log.LogEvent.BatchesAppended;
import io.tidemark.internal.log.LogEvent.BatchesCleaned;
import io.tidemark.internal.log.LogEvent.HighWatermarkCheckpointed;
import io.tidemark.internal.log.LogEvent.LeaderEpochStarted;
import io.tidemark.internal.log.LogEvent.LogRestarted;
import io.tidemark.internal.log.LogEvent.LogStartAdvanced;
import io.tidemark.internal.log.LogEvent.LogTruncated;
import io.tidemark.internal.log.LogEvent.QuorumVote;
import io.tidemark.internal.log.LogEvent.RemotePartInstalled;
import io.tidemark.internal.log.LogEvent.SnapshotInstalled;
import io.tidemark.internal.log.LogEvent.SnapshotTaken;
import io.tidemark.internal.log.LogEvent.VoteRecorded;
import io.tidemark.internal.log.LogEvent.VotersRecorded;
import io.tidemark.internal.log.producer.EpochsAndProducersCodec;
import io.tidemark.internal.log.producer.LogTransactionsCodec;
import io.tidemark.internal.record.ParsedBatches;
import io.tidemark.internal.record.RecordBatch;
import io.tidemark.internal.record.encoding.Crc32cCombiner;
import io.tidemark.internal.record.encoding.ExtensibleFields;
import io.tidemark.internal.record.encoding.NewerFormatException;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.function.BiConsumer;

/**
 * Converts a {@link LogEvent}, such as an append to a replica's log or a truncation, to the bytes
 * in the local journal and back. The format is big-endian: a version byte, a byte for the event's
 * type, and the length-prefixed fields ({@link ExtensibleFields}). Any record batches take up the
 * remaining bytes.
 */
public final class LogEventCodec {
  static final byte VERSION = 1;

  private static final byte APPENDED = 1;
  private static final byte EPOCH_STARTED = 2;
  private static final byte TRUNCATED = 3;
  private static final byte RESTARTED = 4;
  private static final byte HW_CHECKPOINTED = 5;
  private static final byte START_ADVANCED = 6;
  private static final byte VOTED = 7;
  private static final byte VOTERS = 8;
  private static final byte SNAPSHOT_TAKEN = 9;
  private static final byte SNAPSHOT_INSTALLED = 10;
  private static final byte CLEANING_STARTED = 11;
  private static final byte CLEANED = 12;
  private static final byte CLEANING_STOPPED = 13;

  /** The type of a {@link LogRestarted} event that begins to copy a compacted log. It differs from {@code RESTARTED}, so that an older release cannot mistake a partial copy for a complete log. */
  private static final byte COPY_STARTED = 14;

  private static final byte LOCAL_START_ADVANCED = 15;
  private static final byte REMOTE_PART_INSTALLED = 16;
  private static final byte PRODUCERS_LEARNED = 17;
  private static final byte PRODUCERS_AGED = 18;
  private static final byte CLEANING_RECORDED = 19;

  private static final ParsedBatches NO_BATCHES = new ParsedBatches(ByteBuffer.allocate(0));

  /** The size of an event's header: the version, the type and the length of the fields. */
  private static final int HEAD = 2 + 4;

  private LogEventCodec() {}

  /** Returns an upper bound for the number of bytes that {@link #encode} writes for the event. */
  public static int sizeOf(LogEvent event) {
    if (event instanceof BatchesAppended appended) {
      return HEAD + 16 + appended.batches().remaining();
    }
    if (event instanceof BatchesCleaned cleaned) {
      return HEAD + 9 + CleanedRange.BYTES + cleaned.content().buffer().remaining();
    }
    if (event instanceof VotersRecorded recorded) {
      return HEAD + VoterCodec.sizeOf(recorded.voters());
    }
    if (event instanceof SnapshotTaken taken) {
      return HEAD + 8 + taken.snapshot().sizeInBytes();
    }
    if (event instanceof SnapshotInstalled installed) {
      return HEAD + installed.snapshot().sizeInBytes();
    }
    if (event instanceof RemotePartInstalled installed) {
      return HEAD + 16 + EpochsAndProducersCodec.sizeOf(installed.epochs(), installed.producers());
    }
    if (event instanceof LogEvent.ProducersLearned learned) {
      return HEAD + learned.earlier().sizeInBytes();
    }
    if (event instanceof LogEvent.CleaningRecorded) {
      return HEAD + 8 + CompactionHistory.Scan.BYTES + ErasureProgress.BYTES;
    }
    return HEAD + 40;
  }

  public static void encode(LogEvent event, ByteBuffer out) {
    out.put(VERSION);
    if (event instanceof BatchesAppended e) {
      put(
          out,
          APPENDED,
          e,
          (buffer, value) -> buffer.putLong(value.highWatermark()).putLong(value.appendedAt()));
      out.put(e.batches().duplicate());
    } else if (event instanceof LeaderEpochStarted e) {
      put(
          out,
          EPOCH_STARTED,
          e,
          (buffer, value) -> buffer.putInt(value.epoch()).putLong(value.startOffset()));
    } else if (event instanceof LogTruncated e) {
      put(out, TRUNCATED, e, (buffer, value) -> buffer.putLong(value.endOffset()));
    } else if (event instanceof LogEvent.CleaningStarted e) {
      put(out, CLEANING_STARTED, e, (buffer, value) -> buffer.put((byte) (value.erases() ? 1 : 0)));
    } else if (event instanceof LogEvent.CleaningStopped e) {
      put(out, CLEANING_STOPPED, e, (buffer, value) -> {});
    } else if (event instanceof LogEvent.CleaningRecorded e) {
      put(out, CLEANING_RECORDED, e, LogEventCodec::putRecorded);
    } else if (event instanceof BatchesCleaned e) {
      put(out, CLEANED, e, LogEventCodec::putCleaned);
      out.put(e.content().buffer().duplicate());
    } else if (event instanceof LogRestarted e && e.cleanedHighWatermark() > 0) {
      put(out, COPY_STARTED, e, LogEventCodec::putCopy);
    } else if (event instanceof LogRestarted e) {
      put(out, RESTARTED, e, (buffer, value) -> buffer.putLong(value.startOffset()));
    } else if (event instanceof HighWatermarkCheckpointed e) {
      put(out, HW_CHECKPOINTED, e, (buffer, value) -> buffer.putLong(value.highWatermark()));
    } else if (event instanceof LogStartAdvanced e) {
      put(out, START_ADVANCED, e, (buffer, value) -> buffer.putLong(value.startOffset()));
    } else if (event instanceof LogEvent.LocalStartAdvanced e) {
      put(
          out,
          LOCAL_START_ADVANCED,
          e,
          (buffer, value) -> buffer.putLong(value.localStartOffset()));
    } else if (event instanceof RemotePartInstalled e) {
      put(out, REMOTE_PART_INSTALLED, e, LogEventCodec::putInstalled);
    } else if (event instanceof LogEvent.ProducersLearned e) {
      put(out, PRODUCERS_LEARNED, e, (buffer, value) -> buffer.put(value.earlier().bytes()));
    } else if (event instanceof LogEvent.ProducersAged e) {
      put(
          out,
          PRODUCERS_AGED,
          e,
          (buffer, value) ->
              buffer.putLong(value.highWatermark()).put((byte) (value.forgets() ? 1 : 0)));
    } else if (event instanceof VoteRecorded e) {
      put(out, VOTED, e, (buffer, value) -> putVote(buffer, value.vote()));
    } else if (event instanceof VotersRecorded e) {
      put(out, VOTERS, e, (buffer, value) -> VoterCodec.putVoters(buffer, value.voters()));
    } else if (event instanceof SnapshotTaken e) {
      put(
          out,
          SNAPSHOT_TAKEN,
          e,
          (buffer, value) -> value.snapshot().put(buffer.putLong(value.startOffset())));
    } else if (event instanceof SnapshotInstalled e) {
      put(out, SNAPSHOT_INSTALLED, e, (buffer, value) -> value.snapshot().put(buffer));
    } else {
      throw new IllegalArgumentException("no format for " + event);
    }
  }

  private static void putCleaned(ByteBuffer out, BatchesCleaned event) {
    out.putLong(event.writtenAt()).put((byte) (event.completed() == null ? 0 : 1));
    if (event.completed() != null) {
      event.completed().put(out);
    }
  }

  private static void putRecorded(ByteBuffer out, LogEvent.CleaningRecorded event) {
    event.scan().put(out.putLong(event.pass()));
    event.erasure().put(out);
  }

  private static void putInstalled(ByteBuffer out, RemotePartInstalled event) {
    out.putLong(event.startOffset()).putLong(event.endOffset());
    EpochsAndProducersCodec.put(out, event.epochs(), event.producers());
    LogTransactionsCodec.put(out, event.producers().transactions());
  }

  private static void putCopy(ByteBuffer out, LogRestarted event) {
    out.putLong(event.startOffset()).putLong(event.cleanedHighWatermark());
    out.putLong(event.tombstonesRemovedBelow());
  }

  /** Writes an event's type, followed by its fields with a length prefix. */
  private static <T> void put(
      ByteBuffer out, byte kind, T event, BiConsumer<ByteBuffer, T> fields) {
    ExtensibleFields.write(out.put(kind), event, fields);
  }

  /**
   * Returns the CRC32C of the bytes that {@link #encode} wrote between the two positions. It combines the
   * checksums of the batches, which were verified before the append.
   */
  public static int checksum(BatchesAppended event, ByteBuffer encoded, int from, int to) {
    int crc = 0;
    int summedTo = from;
    int at = to - event.batches().remaining();
    for (RecordBatch batch : event.content().list()) {
      if (batch.sizeInBytes() >= Crc32cCombiner.WORTH_JOINING) {
        int covered = batch.coveredBytes();
        int body = at + batch.sizeInBytes() - covered;
        crc = Crc32cCombiner.join(crc, Crc32cCombiner.of(encoded, summedTo, body), body - summedTo);
        crc = Crc32cCombiner.join(crc, batch.crc(), covered);
        summedTo = body + covered;
      }
      at += batch.sizeInBytes();
    }
    return Crc32cCombiner.join(crc, Crc32cCombiner.of(encoded, summedTo, to), to - summedTo);
  }

  /**
   * Decodes an event.
   *
   * @param in the encoded event, from the buffer's position to its limit. The event's batches share these bytes
   * @throws NewerFormatException if only a later release can read the event
   * @throws IllegalArgumentException if the bytes are not a log event
   */
  public static LogEvent decode(ByteBuffer in) {
    try {
      NewerFormatException.check("log event", in.get(), VERSION);
      byte kind = in.get();
      LogEvent event = ExtensibleFields.read(in, fields -> read(kind, fields));
      if (event instanceof BatchesCleaned cleaned) {
        return new BatchesCleaned(
            new ParsedBatches(in.slice()), cleaned.writtenAt(), cleaned.completed());
      }
      if (event instanceof BatchesAppended appended) {
return new BatchesAppended(new ParsedBatches(in.slice()), appended.highWatermark(), appended.appendedAt());
}
return event;
    } catch (BufferUnderflowException e) {
      throw new IllegalArgumentException("log event ends too early", e);
    }
  }

  /**
   * Finds the record batches of an encoded event without decoding it. It is safe to call this with arbitrary bytes.
   *
   * @return the position of the first batch, or −1 if the bytes are not an event with batches
   */
  public static int positionOfBatches(ByteBuffer bytes, int from, int to) {
    int room = to - from - HEAD - RecordBatch.HEADER_BYTES;
    if (room < 0
        || bytes.get(from) != VERSION
        || (bytes.get(from + 1) != APPENDED && !isCleaned(bytes, from))) {
      return -1;
    }
    int fields = bytes.getInt(from + 2);
    return fields < 0 || fields > room ? -1 : from + HEAD + fields;
  }

  /** Returns whether the encoded event at the position is a {@link BatchesCleaned}. */
  public static boolean isCleaned(ByteBuffer bytes, int position) {
    return bytes.get(position + 1) == CLEANED;
  }

  /** Decodes the fields of an event of the given type. The caller adds any record batches, which follow the fields. */
  private static LogEvent read(byte kind, ByteBuffer in) {
    return switch (kind) {
      case APPENDED -> new BatchesAppended(NO_BATCHES, in.getLong(), in.getLong());
      case EPOCH_STARTED -> new LeaderEpochStarted(in.getInt(), in.getLong());
      case TRUNCATED -> new LogTruncated(in.getLong());
      case RESTARTED -> new LogRestarted(in.getLong());
      case COPY_STARTED -> new LogRestarted(in.getLong(), in.getLong(), in.getLong());
      case CLEANING_STARTED -> new LogEvent.CleaningStarted(in.get() != 0);
      case CLEANING_STOPPED -> new LogEvent.CleaningStopped();
      case CLEANING_RECORDED ->
          new LogEvent.CleaningRecorded(
              in.getLong(), CompactionHistory.Scan.get(in), ErasureProgress.get(in));
      case CLEANED ->
          new BatchesCleaned(NO_BATCHES, in.getLong(), in.get() == 0 ? null : CleanedRange.get(in));
      case HW_CHECKPOINTED -> new HighWatermarkCheckpointed(in.getLong());
      case START_ADVANCED -> new LogStartAdvanced(in.getLong());
      case LOCAL_START_ADVANCED -> new LogEvent.LocalStartAdvanced(in.getLong());
      case REMOTE_PART_INSTALLED ->
          new RemotePartInstalled(
              in.getLong(),
              in.getLong(),
              EpochsAndProducersCodec.epochs(in),
              EpochsAndProducersCodec.producers(in).with(LogTransactionsCodec.get(in)));
      case PRODUCERS_LEARNED -> new LogEvent.ProducersLearned(EarlierProducers.get(in));
      case PRODUCERS_AGED -> new LogEvent.ProducersAged(in.getLong(), in.get() != 0);
      case VOTED -> new VoteRecorded(getVote(in));
      case VOTERS -> new VotersRecorded(VoterCodec.getVoters(in));
      case SNAPSHOT_TAKEN -> {
        long start = in.getLong();
        yield new SnapshotTaken(QuorumLogSnapshot.get(in), start);
      }
      case SNAPSHOT_INSTALLED -> new SnapshotInstalled(QuorumLogSnapshot.get(in));
      default -> throw NewerFormatException.ofKind("log event", kind);
    };
  }

  static void putVote(ByteBuffer out, QuorumVote vote) {
    ExtensibleFields.write(
        out,
        vote,
        (buffer, value) -> {
          buffer.putInt(value.epoch()).putInt(value.leaderId()).putInt(value.votedFor());
          buffer.put((byte) (value.votedDirectory() == null ? 0 : 1));
          if (value.votedDirectory() != null) {
            VoterCodec.putUuid(buffer, value.votedDirectory());
          }
        });
  }

  static QuorumVote getVote(ByteBuffer in) {
    return ExtensibleFields.read(
        in,
        buffer ->
            new QuorumVote(
                buffer.getInt(),
                buffer.getInt(),
                buffer.getInt(),
                buffer.get() == 0 ? null : VoterCodec.getUuid(buffer)));
  }
}
