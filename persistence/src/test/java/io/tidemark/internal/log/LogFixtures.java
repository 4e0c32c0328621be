package io.tidemark.internal.log;

import io.tidemark.common.Compression;
import io.tidemark.internal.log.read.BatchReader;
import io.tidemark.internal.log.read.JournalEntrySource;
import io.tidemark.internal.record.RecordBatchBuilder;
import io.tidemark.internal.storage.log.SegmentLog;
import io.tidemark.internal.storage.log.SegmentLogFixture;
import io.tidemark.internal.storage.segment.EncodedAtomicWrite;
import io.tidemark.internal.storage.segment.EntryEncoder;
import io.tidemark.internal.storage.segment.WriteBufferPool;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;

/** Batches and a log in memory. */
public final class LogFixtures {
  private LogFixtures() {}

  public static ByteBuffer largeBatch(int epoch, long baseOffset, int bytes) {
    RecordBatchBuilder builder = new RecordBatchBuilder(Compression.NONE, bytes);
    byte[] value = new byte[bytes];
    new Random(baseOffset).nextBytes(value);
    builder.append(0, null, ByteBuffer.wrap(value), List.of());
    return builder.build(baseOffset, epoch);
  }

  /** Appends an event to real files, and makes it visible to readers. */
  public static void write(SegmentLog log, long sequenceNr, LogEvent event) throws IOException {
    EntryEncoder encoder = new EntryEncoder(new WriteBufferPool(0), 0);
    SegmentLogFixture.addEntry(
        encoder,
        sequenceNr,
        /* continuesAtomicWrite= */ false,
        into -> LogEventCodec.encode(event, into));
    log.append(
        new EncodedAtomicWrite(log.persistenceId, sequenceNr, sequenceNr, encoder.finish()), false);
    log.acknowledge(sequenceNr);
  }

  /** Its events as bytes, and the state that they fold into. */
  public static final class InMemoryLog implements JournalEntrySource {
    private final List<ByteBuffer> entries = new ArrayList<>();
    private LogState state = LogState.EMPTY;

    public LogState state() {
      return state;
    }

    public void add(LogEvent event) {
      ByteBuffer bytes = ByteBuffer.allocate(LogEventCodec.sizeOf(event));
      LogEventCodec.encode(event, bytes);
      ByteBuffer entry = bytes.flip().asReadOnlyBuffer();
      state = state.apply(LogEventCodec.decode(entry.duplicate()));
      entries.add(entry);
    }

    /** As a recovery does: the snapshot is read back from its bytes. */
    void restart() {
      ByteBuffer bytes = ByteBuffer.allocate(LogStateCodec.sizeOf(state));
      LogStateCodec.encode(state, bytes);
      state = LogStateCodec.decode(bytes.flip());
    }

    public ByteBuffer read(long from, long limit, int maxBytes) {
      return read(state, from, limit, maxBytes);
    }

    /** Everything from an offset on, as it was then. */
    public ByteBuffer readAsOf(LogState then, long from) {
      return read(then, from, Long.MAX_VALUE, Integer.MAX_VALUE);
    }

    private ByteBuffer read(LogState log, long from, long limit, int maxBytes) {
      try {
        return new BatchReader(this, "log").read(log, from, limit, maxBytes);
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
}
