package io.tidemark.internal.partition;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.log.LogEvent;
import io.tidemark.internal.log.LogEventCodec;
import io.tidemark.internal.log.LogState;
import io.tidemark.internal.log.read.BatchReader;
import io.tidemark.internal.log.read.JournalEntrySource;
import io.tidemark.internal.protocol.replica.ListOffsetsResponse;
import io.tidemark.internal.replication.ReplicaEffect;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/** A log in memory: what is durable, and the one event that is being written. */
public final class ScenarioDisk implements JournalEntrySource {
  /** In ms since the epoch; so old are the scenario's records, too. */
  public static final long WRITTEN_AT = 1_700_000_000_000L;

  private final List<ByteBuffer> entries = new ArrayList<>();
  private LogState state = LogState.EMPTY;
  private LogEvent writing;

  public LogState state() {
    return state;
  }

  public void beginWrite(LogEvent event) {
    if (writing != null) {
      throw new IllegalStateException("two writes at once: " + writing + ", " + event);
    }
    writing = event;
  }

  public boolean isWriting() {
    return writing != null;
  }

  /** The event in flight is durable. */
  public void persist() {
    persist(WRITTEN_AT);
  }

  public void persist(long wallClockMs) {
    put(writing.withWriteTime(wallClockMs));
    writing = null;
  }

  public void put(LogEvent event) {
    ByteBuffer bytes = ByteBuffer.allocate(LogEventCodec.sizeOf(event));
    LogEventCodec.encode(event, bytes);
    ByteBuffer entry = bytes.flip().asReadOnlyBuffer();
    state = state.apply(LogEventCodec.decode(entry.duplicate()));
    entries.add(entry);
  }

  /** What was in flight is gone. */
  public void crash() {
    writing = null;
  }

  /** A power loss takes the newest events too. */
  void loseNewestEvents(int events) {
    entries.subList(entries.size() - events, entries.size()).clear();
    state = LogState.EMPTY;
    for (ByteBuffer entry : entries) {
      state = state.apply(LogEventCodec.decode(entry.duplicate()));
    }
  }

  public ByteBuffer read(LogState log, long from, long limit, int maxBytes) {
    try {
      return new BatchReader(this, "log").read(log, from, limit, maxBytes);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  public ListOffsetsResponse find(ReplicaEffect.SearchAndRespond find) {
    try {
      BatchReader.OffsetAndTimestamp found =
          new BatchReader(this, "log")
              .findByTimestamp(find.log(), find.timestamp(), find.limitOffset());
      return found == null
          ? find.notFound()
          : new ListOffsetsResponse(
              ErrorCode.NONE, found.offset(), found.timestamp(), find.notFound().currentLeader());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Override
  public void read(String persistenceId, long fromSequenceNr, Visitor visitor) {
    for (int i = (int) fromSequenceNr; i <= entries.size(); i++) {
      if (!visitor.visit(i, entries.get(i - 1).duplicate())) {
        return;
      }
    }
  }
}
