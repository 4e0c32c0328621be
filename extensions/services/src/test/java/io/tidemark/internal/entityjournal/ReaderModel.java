package io.tidemark.internal.entityjournal;

import static io.tidemark.internal.entityjournal.JournalCommand.ANY;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.tidemark.common.Compression;
import io.tidemark.common.Header;
import io.tidemark.internal.entityjournal.state.JournalState;
import io.tidemark.internal.format.KeepFromHeader;
import io.tidemark.internal.memory.MemoryBudget;
import io.tidemark.internal.memory.MemoryCategory;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.replica.FetchRequest;
import io.tidemark.internal.protocol.replica.FetchResponse;
import io.tidemark.internal.readers.ReaderRequest;
import io.tidemark.internal.readers.Registration;
import io.tidemark.internal.record.Record;
import io.tidemark.internal.record.RecordBatchBuilder;
import io.tidemark.internal.standby.ReplicatedStateContext;
import io.tidemark.internal.standby.ReplicatedStateLog;
import io.tidemark.internal.stream.CheckpointReader;
import io.tidemark.internal.stream.CheckpointWriter;
import java.lang.reflect.Proxy;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/** One journal partition with the real state, a log in memory, a clock, and a simple compactor. */
final class ReaderModel {
  static final long MAX_WAIT_MS = 100_000;

  /** Takes the place of a record that compaction has removed. */
  private static final ByteBuffer GAP = UTF_8.encode("gap");

  private final List<Record> log = new ArrayList<>();
  private final Map<Long, Object> attachments = new HashMap<>();
  private long applied;
  private long sequenceNr;
  JournalState state;
  long nowMs = 1;

  /** How far the wall clock is ahead of the monotonic clock. */
  long clockErrorMs;

  boolean isRestoring;

  ReaderModel() {
    restart(/* fromCheckpoint= */ false);
  }

  long endOffset() {
    return log.size();
  }

  void restart(boolean fromCheckpoint) {
    CheckpointWriter checkpoint = new CheckpointWriter();
    if (fromCheckpoint) {
      state.writeCheckpoint(checkpoint);
    }
    state =
        new JournalState(
            runtime(ReplicatedStateContext.class), new UUID(1, 1), Duration.ofMillis(MAX_WAIT_MS));
    if (fromCheckpoint) {
      state.readCheckpoint(new CheckpointReader(checkpoint.finish(null)));
    } else {
      applied = 0;
      commit();
    }
    state.becomeLeader(runtime(ReplicatedStateLog.class));
    advanceTime(0);
  }

  void advanceTime(long ms) {
    nowMs += ms;
    state.handleTimePassed();
    commit();
  }

  JournalCommand.Result run(JournalCommand command) {
    ByteBuffer reply = state.handleCommand(command.encode());
    commit();
    return JournalCommand.Result.decode(reply);
  }

  Optional<Registration> run(ReaderRequest request) {
    return run(new JournalCommand.ForReader(request)).reader();
  }

  /** Writes one event, and returns its offset. */
  long write(String entity) {
    var payload = new SerializedPayload(1, "", ByteBuffer.allocate(8));
    var event =
        new StoredEvent(++sequenceNr, nowMs, "", "", List.of("tag"), payload, Optional.empty());
    return append(
        entity,
        sequenceNr,
        JournalCommand.Entry.KEEP_ALL,
        new JournalRecord.Events(1, List.of(event)));
  }

  /** Deletes all events of an entity, and returns the offset of the deletion. */
  long delete(String entity) {
    return append(
        entity, 0, JournalCommand.Entry.KEEP_NONE, new JournalRecord.EventsDeleted(sequenceNr));
  }

  private long append(String entity, long number, long keepFrom, JournalRecord value) {
    var entry = new JournalCommand.Entry(number, keepFrom, value.encode());
    String key = StreamId.Kind.EVENTS.of(entity).key();
    return run(new JournalCommand.Append(key, ANY, ANY, ANY, List.of(entry))).head().offset();
  }

  ScanPage scan(ScanFilter filter, long from, int maxBytes) {
    List<ByteBuffer> responses = new ArrayList<>();
    var request = new ScanRequest(filter, new LogPosition(0, from, -1), Long.MAX_VALUE, maxBytes);
    state.handleQuery(request.encode(), responses::add);
    return ScanPage.decode(responses.get(0));
  }

  /** Removes every record that a record below the limit supersedes. */
  void compact(long limit) {
    Map<ByteBuffer, Long> keepFrom = new HashMap<>();
    for (int offset = (int) limit - 1; offset >= 0; offset--) {
      Record record = log.get(offset);
      if (offset < keepFrom.getOrDefault(record.key(), 0L)) {
        log.set(offset, new Record(offset, record.timestamp(), GAP, GAP, List.of()));
      }
      keepFrom.merge(record.key(), KeepFromHeader.keepFromOffset(record), Math::max);
    }
  }

  private void commit() {
    while (applied < log.size()) {
      Record record = log.get((int) applied++);
      if (!GAP.equals(record.key())) {
        state.apply(record, attachments.remove(record.offset()));
      }
    }
  }

  @SuppressWarnings("unchecked")
  private <T> T runtime(Class<T> type) {
    return type.cast(
        Proxy.newProxyInstance(
            type.getClassLoader(),
            new Class<?>[] {type},
            (proxy, method, args) ->
                switch (method.getName()) {
                  case "openMemoryAccount" ->
                      MemoryBudget.unlimited().open((MemoryCategory) args[0], "journal");
                  case "partition" -> new PartitionId(new UUID(1, 1), 0);
                  case "topicName" -> "__journal";
                  case "maxBytes" -> 1 << 20;
                  case "pausesSideEffects" -> isRestoring;
                  case "diskFullReason", "warn", "endGroup" -> null;
                  case "nextOffset" -> endOffset();
                  case "appliedOffset" -> applied;
                  case "nowNanos" -> TimeUnit.MILLISECONDS.toNanos(nowMs);
                  case "timestamp" -> nowMs + clockErrorMs;
                  case "append" -> {
                    long offset = endOffset();
                    log.add(
                        new Record(
                            offset,
                            nowMs + clockErrorMs,
                            (ByteBuffer) args[0],
                            (ByteBuffer) args[1],
                            (List<Header>) args[2]));
                    attachments.put(offset, args[3]);
                    yield offset;
                  }
                  case "runQueryStep" -> {
                    ((Consumer<Object>) args[1]).accept(args[0]);
                    yield null;
                  }
                  case "sendToLocalReplica" -> {
                    ((Consumer<Object>) args[1]).accept(fetch((FetchRequest) args[0]));
                    yield null;
                  }
                  default -> throw new UnsupportedOperationException(method.getName());
                }));
  }

  private FetchResponse fetch(FetchRequest request) {
    RecordBatchBuilder batch = new RecordBatchBuilder(Compression.NONE, 512);
    int from = (int) request.fetchOffset();
    for (Record record : log.subList(from, Math.min(log.size(), from + 20))) {
      batch.append(record.timestamp(), record.key(), record.value(), record.headers());
    }
    return FetchResponse.of(log.size(), 0, 1, 0).withRecords(batch.build(from, 0));
  }
}
