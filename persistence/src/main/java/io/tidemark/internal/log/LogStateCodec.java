package io.tidemark.internal.log;

import io.tidemark.internal.format.EarlierProducers;
import io.tidemark.internal.log.LogEvent.QuorumVote;
import io.tidemark.internal.log.index.LogLayout;
import io.tidemark.internal.log.index.MaxTimestamp;
import io.tidemark.internal.log.index.OffsetIndex;
import io.tidemark.internal.log.index.TruncationHistory;
import io.tidemark.internal.log.index.TruncationHistory.Truncation;
import io.tidemark.internal.log.producer.EpochsAndProducersCodec;
import io.tidemark.internal.log.producer.LogTransactions;
import io.tidemark.internal.log.producer.LogTransactionsCodec;
import io.tidemark.internal.record.encoding.ExtensibleFields;
import io.tidemark.internal.record.encoding.NewerFormatException;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/**
 * Converts the {@link LogState} of a replica's log (its offsets, epochs, producers and index) to
 * the bytes of an Akka Persistence snapshot and back. The format is big-endian: a version byte,
 * followed by the length-prefixed fields ({@link ExtensibleFields}).
 */
public final class LogStateCodec {
  /**
   * The version for a log with records in the object store, which an older release would wrongly
   * look for on disk.
   */
  private static final byte VERSION = 3;

  /** The version for a log with compaction state. An older release would skip compacted records. */
  private static final byte CLEANED = 2;

  private static final byte NEVER_CLEANED = 1;

  private LogStateCodec() {}

  /** Returns the oldest format version that can represent the state, so that older releases can read as many snapshots as possible. */
  private static byte versionOf(LogState state) {
    if (state.hasRemotePart()) {
return VERSION;
}
return state.cleaning().equals(CompactionState.NONE) ? NEVER_CLEANED : CLEANED;
  }

  /** Returns an upper bound for the number of bytes that {@link #encode} writes for the state. */
  public static int sizeOf(LogState state) {
    return 1
        + 4
        + 5 * 8
        + EpochsAndProducersCodec.sizeOf(state.epochs(), state.producers())
        + 33
        + sizeOf(state.quorum())
        + sizeOf(state.layout())
        + (versionOf(state) >= CLEANED ? sizeOf(state.cleaning()) : 0)
        + (state.hasRemotePart() ? 8 : 0)
        + (hasEarlierProducers(state) ? state.producers().earlier().sizeInBytes() : 0)
        + 8 * state.producers().hours().size()
        + (hasHours(state) ? 4 : 0)
        + (hasHistory(state) ? CompactionHistory.BYTES : 0);
  }

  /** Returns whether the optional field with the IDs of producers whose batches the log lacks is written. An optional field can be left out only if all later fields are left out too. */
  private static boolean hasEarlierProducers(LogState state) {
    return hasHours(state) || !state.producers().earlier().equals(EarlierProducers.NONE);
  }

  /** Returns whether the optional field with the hourly high watermarks, by which idle producers expire, is written. */
  private static boolean hasHours(LogState state) {
    return hasHistory(state) || !state.producers().hours().isEmpty();
  }

  /** Returns whether the last optional field, the {@link CompactionHistory}, is written. */
  private static boolean hasHistory(LogState state) {
    return !state.cleaning().history().equals(CompactionHistory.NONE);
  }

  private static int sizeOf(LogLayout layout) {
    return (4 + layout.index().size() * OffsetIndex.POINT_BYTES)
        + (4 + layout.truncations().list().size() * 16)
        + 3 * 8;
  }

  private static int sizeOf(CompactionState cleaning) {

    int running = cleaning.running() == null ? 0 : 3 * 8 + sizeOf(cleaning.running().written());
    return sizeOf(cleaning.layout()) + CleanedRange.BYTES + 4 * 8 + 1 + running;
  }

  private static int sizeOf(QuorumLogState quorum) {
    int sets = 4;
    for (VoterSets.Entry set : quorum.voterSets().entries()) {
      sets += 8 + VoterCodec.sizeOf(set.voters());
    }
    return sets + quorum.snapshot().sizeInBytes() + 4;
  }

  public static void encode(LogState state, ByteBuffer out) {
    ExtensibleFields.write(out.put(versionOf(state)), state, LogStateCodec::put);
  }

  private static void put(ByteBuffer out, LogState state) {
    out.putLong(state.sequenceNr()).putLong(state.startOffset()).putLong(state.endOffset());
    out.putLong(state.highWatermark()).putLong(state.bytes());
    EpochsAndProducersCodec.put(out, state.epochs(), state.producers());
    LogEventCodec.putVote(out, state.vote());
    List<VoterSets.Entry> sets = state.quorum().voterSets().entries();
    out.putInt(sets.size());
    for (VoterSets.Entry set : sets) {
      VoterCodec.putVoters(out.putLong(set.offset()), set.voters());
    }
    state.snapshot().put(out);
    out.putInt(state.quorum().startEpoch());
    put(out, state.layout());
    LogTransactionsCodec.put(out, state.transactions());
    if (versionOf(state) >= CLEANED) {
      put(out, state.cleaning());
    }
    if (state.hasRemotePart()) {
      out.putLong(state.localStartOffset());
    }
    if (hasEarlierProducers(state)) {
      out.put(state.producers().earlier().bytes());
    }
    if (hasHours(state)) {
      out.putInt(state.producers().hours().size());
      state.producers().hours().forEach(out::putLong);
    }
    if (hasHistory(state)) {
      state.cleaning().history().put(out);
    }
  }

  private static void put(ByteBuffer out, CompactionState cleaning) {
    put(out, cleaning.layout());
    cleaning.range().put(out);
    CompactionState.Running running = cleaning.running();
    out.putLong(cleaning.began()).putLong(cleaning.pass()).put((byte) (running == null ? 0 : 1));
    if (running != null) {
      out.putLong(running.began()).putLong(running.pinned()).putLong(running.deadBefore());
      put(out, running.written());
    }
    out.putLong(cleaning.lastEvent()).putLong(cleaning.deadBytes());
  }

  private static CompactionState cleaning(ByteBuffer in) {
    return new CompactionState(
        layout(in),
        CleanedRange.get(in),
        in.getLong(),
        in.getLong(),
        in.get() == 0
            ? null
            : new CompactionState.Running(in.getLong(), in.getLong(), in.getLong(), layout(in)),
        in.getLong(),
        in.getLong(),
        CompactionHistory.NONE);
  }

  private static void put(ByteBuffer out, LogLayout layout) {
    OffsetIndex index = layout.index();
    out.putInt(index.size());
    for (int i = 0; i < index.size(); i++) {
      OffsetIndex.Point point = index.point(i);
      out.putLong(point.offset()).putLong(point.sequenceNr());
      put(out.putLong(point.position()), point.maxTimestamp());
    }
    List<Truncation> truncations = layout.truncations().list();
    out.putInt(truncations.size());
    truncations.forEach(cut -> out.putLong(cut.offset()).putLong(cut.firstLiveSequenceNr()));
    put(out.putLong(layout.endPosition()), layout.maxTimestamp());
  }

  private static void put(ByteBuffer out, MaxTimestamp maxTimestamp) {
    out.putLong(maxTimestamp.timestamp()).putLong(maxTimestamp.agesFrom());
  }

  private static MaxTimestamp maxTimestamp(ByteBuffer in) {
    return new MaxTimestamp(in.getLong(), in.getLong());
  }

  /**
   * Decodes a log's state from the bytes of a snapshot.
   *
   * @throws NewerFormatException when only a later release can read it
   * @throws IllegalArgumentException when the bytes are not a log state
   */
  public static LogState decode(ByteBuffer in) {
    try {
      byte version = in.get();
      NewerFormatException.check("log snapshot", version, VERSION);
      return ExtensibleFields.read(
          in,
          fields ->
              new LogState(
                      fields.getLong(),
                      fields.getLong(),
                      fields.getLong(),
                      fields.getLong(),
                      fields.getLong(),
                      EpochsAndProducersCodec.epochs(fields),
                      EpochsAndProducersCodec.producers(fields),
                      quorum(fields),
                      layout(fields),
                      CompactionState.NONE)
                  .with(
                      fields.hasRemaining()
                          ? LogTransactionsCodec.get(fields)
                          : LogTransactions.NONE)
                  .with(version >= CLEANED ? cleaning(fields) : CompactionState.NONE)
                  .withLocalStart(version == VERSION ? fields.getLong() : 0)
                  .with(
                      fields.hasRemaining() ? EarlierProducers.get(fields) : EarlierProducers.NONE)
                  .withProducerHours(hours(fields))
                  .with(
                      fields.hasRemaining()
                          ? CompactionHistory.get(fields)
                          : CompactionHistory.NONE));
    } catch (BufferUnderflowException e) {
      throw new IllegalArgumentException("log snapshot ends too early", e);
    }
  }

  /** Reads the hourly high watermarks by which idle producers expire. Returns an empty list if the snapshot ends before this field. */
  private static List<Long> hours(ByteBuffer in) {
    List<Long> hours = new ArrayList<>();
    for (int left = in.hasRemaining() ? in.getInt() : 0; left > 0; left--) {
      hours.add(in.getLong());
    }
    return hours;
  }

  private static QuorumLogState quorum(ByteBuffer in) {
    QuorumVote vote = LogEventCodec.getVote(in);
    List<VoterSets.Entry> sets = new ArrayList<>();
    for (int left = in.getInt(); left > 0; left--) {
      long offset = in.getLong();
      sets.add(new VoterSets.Entry(offset, VoterCodec.getVoters(in)));
    }
    return new QuorumLogState(vote, new VoterSets(sets), QuorumLogSnapshot.get(in), in.getInt());
  }

  private static LogLayout layout(ByteBuffer in) {
    OffsetIndex index = OffsetIndex.EMPTY;
    for (int left = in.getInt(); left > 0; left--) {
      index = index.plus(in.getLong(), in.getLong(), in.getLong(), maxTimestamp(in));
    }
    List<Truncation> truncations = new ArrayList<>();
    for (int left = in.getInt(); left > 0; left--) {
      truncations.add(new Truncation(in.getLong(), in.getLong()));
    }
    return new LogLayout(index, new TruncationHistory(truncations), in.getLong(), maxTimestamp(in));
  }
}
