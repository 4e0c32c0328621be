package io.tidemark.internal.entityjournal;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.tidemark.common.Compression;
import io.tidemark.common.Header;
import io.tidemark.internal.entityjournal.JournalCommand.Result;
import io.tidemark.internal.entityjournal.state.JournalState;
import io.tidemark.internal.entityjournal.store.EventStore;
import io.tidemark.internal.entityjournal.store.SnapshotStore;
import io.tidemark.internal.format.FieldWriter;
import io.tidemark.internal.format.StreamWalk;
import io.tidemark.internal.memory.MemoryBudget;
import io.tidemark.internal.memory.MemoryCategory;
import io.tidemark.internal.protocol.OperationKind;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.replica.FetchRequest;
import io.tidemark.internal.protocol.replica.FetchResponse;
import io.tidemark.internal.protocol.replica.ReadStreamRequest;
import io.tidemark.internal.protocol.replica.ReadStreamResponse;
import io.tidemark.internal.record.RecordBatch;
import io.tidemark.internal.record.RecordBatchBuilder;
import io.tidemark.internal.standby.ReplicatedStateContext;
import io.tidemark.internal.standby.ReplicatedStateLog;
import io.tidemark.internal.stream.CheckpointReader;
import io.tidemark.internal.stream.CheckpointWriter;
import io.tidemark.internal.stream.StateCheckpoint;
import io.tidemark.internal.stream.StreamHead;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.stream.LongStream;

/** One partition with the real state and stores, which responds at once and counts its reads. */
final class InMemoryJournal implements JournalPartitions {
  final EventStore events = new EventStore(this);
  final SnapshotStore snapshots = new SnapshotStore(this);
  int fetchedRecords;
  int walkedRecords;
  boolean knowsWaypoints = true;

  private final List<ByteBuffer> log = new ArrayList<>();
  private JournalState state = newState();
  private long rejectsCommandsFrom = Long.MAX_VALUE;

  private JournalState newState() {
    var created = new JournalState(runtime(ReplicatedStateContext.class), new UUID(1, log.size()));
    created.becomeLeader(runtime(ReplicatedStateLog.class));
    return created;
  }

  private <T> T runtime(Class<T> type) {
    return type.cast(
        Proxy.newProxyInstance(
            type.getClassLoader(), new Class<?>[] {type}, (_, method, args) -> call(method, args)));
  }

  @SuppressWarnings("unchecked")
  private Object call(Method method, Object[] args) {
    switch (method.getName()) {
      case "runQueryStep" -> ((Consumer<Object>) args[1]).accept(args[0]);
      case "sendToLocalReplica" ->
          ((Consumer<Object>) args[1])
              .accept(
                  args[0] instanceof ReadStreamRequest request
                      ? walk(request.walk())
                      : fetch((FetchRequest) args[0]));
      default -> {
        return switch (method.getName()) {
          case "partition" -> new PartitionId(new UUID(0, 1), 0);
          case "openMemoryAccount" ->
              MemoryBudget.unlimited().open((MemoryCategory) args[0], "test");
          case "maxBytes" -> 1 << 20;
          case "diskFullReason" -> null;
          case "nowNanos", "timestamp" -> 0L;
          case "nextOffset", "appliedOffset" -> end();
          case "append" ->
              commit((ByteBuffer) args[0], (ByteBuffer) args[1], (List<Header>) args[2], args[3]);
          default -> throw new UnsupportedOperationException(method.getName());
        };
      }
    }
    return null;
  }

  private long commit(ByteBuffer key, ByteBuffer value, List<Header> headers, Object attachment) {
    long offset = end();
    RecordBatchBuilder batch = new RecordBatchBuilder(Compression.NONE, 512);
    batch.append(0, key, value, headers);
    log.add(batch.build(offset, 0));
    state.apply(RecordBatch.at(log.getLast(), 0).records().getFirst(), attachment);
    return offset;
  }

  private FetchResponse fetch(FetchRequest request) {
    FieldWriter out = new FieldWriter();
    int bytes = 0;
    for (int at = (int) request.fetchOffset(); at < end() && bytes < request.maxBytes(); at++) {
      bytes += log.get(at).remaining();
      out.writeRaw(log.get(at));
      fetchedRecords++;
    }
    return FetchResponse.of(end(), 0, 1, 0).withRecords(out.toBuffer());
  }

  private ReadStreamResponse walk(StreamWalk walk) {
    try {
      return ReadStreamResponse.of(
          walk.readPage(
              offset -> {
                walkedRecords++;
                return RecordBatch.at(log.get((int) offset), 0);
              }));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  long end() {
    return log.size();
  }

  /** Restarts from a checkpoint, which release 0.1.0 writes without the optional indexes. */
  void restart(boolean hasOptionalIndexes) {
    CheckpointWriter out = new CheckpointWriter();
    state.writeCheckpoint(out);
    StateCheckpoint saved = out.finish(new StateCheckpoint.Origin("", "", end(), 0));
    ByteBuffer sample = hasOptionalIndexes ? saved.sample() : ByteBuffer.allocate(0);
    var in =
        new CheckpointReader(
            new StateCheckpoint(
                saved.origin(), saved.fields(), saved.bulk(), sample, saved.indexes()));
    state = newState();
    state.readCheckpoint(in);
    in.requireEnd();
  }

  static <T> T result(CompletionStage<T> stage) {
    return stage.toCompletableFuture().join();
  }

  /** Appends one atomic write of events with this timestamp and size. */
  void write(String id, int count, long timestamp, int bytes) {
    long highest = result(events.readHead(id)).sequenceNr();
    List<StoredEvent> written =
        LongStream.rangeClosed(highest + 1, highest + count)
            .mapToObj(
                it ->
                    new StoredEvent(
                        it, timestamp, "", "", List.of(), payload(bytes), Optional.empty()))
            .toList();
    result(events.append(id, highest, List.of(events.encodeWrite(id, written))));
  }

  /** Stores the first part of a write that consists of several records, and none of the others. */
  void abandonLargeWrite(String id) {
    rejectsCommandsFrom = end() + 1;
    assertThrows(CompletionException.class, () -> write(id, 1, 0, 600 << 10));
    rejectsCommandsFrom = Long.MAX_VALUE;
  }

  void writeOneByOne(String id, int count) {
    for (int i = 0; i < count; i++) {
      write(id, 1, 0, 200);
    }
  }

  void saveSnapshot(String id, long sequenceNr, int bytes) {
    var snapshot = new SnapshotStore.Snapshot(sequenceNr, 0, payload(bytes), Optional.empty());
    result(snapshots.save(id, snapshot, end()));
  }

  private static SerializedPayload payload(int bytes) {
    return new SerializedPayload(1, "", ByteBuffer.allocate(bytes));
  }

  /** Returns the pages of a scan of the whole log. */
  List<ScanPage> scanAll(ScanFilter filter, int maxBytes) {
    List<ScanPage> pages = new ArrayList<>();
    for (LogPosition from = LogPosition.START; from.offset() < end(); ) {
      pages.add(
          result(scan(OperationKind.READ, 0, new ScanRequest(filter, from, end(), maxBytes))));
      from = pages.getLast().next();
    }
    return pages;
  }

  private CompletionStage<ByteBuffer> query(ByteBuffer query) {
    CompletableFuture<ByteBuffer> response = new CompletableFuture<>();
    state.handleQuery(query, response::complete);
    return response;
  }

  @Override
  public JournalTopic journal() {
    return new JournalTopic("journal", 1);
  }

  @Override
  public CompletionStage<Result> runCommand(int partition, JournalCommand command) {
    if (end() >= rejectsCommandsFrom) {
      return CompletableFuture.failedFuture(new IOException("the writer's node has crashed"));
    }
    return completedFuture(Result.decode(state.handleCommand(command.encode())));
  }

  @Override
  public CompletionStage<StreamHead> readHead(int partition, String key) {
    String known = !knowsWaypoints && key.startsWith(WaypointQuery.PREFIX) ? "?" + key : key;
    return query(UTF_8.encode(known)).thenApply(it -> Result.decode(it).head());
  }

  @Override
  public CompletionStage<Optional<EntityHeads>> readEntityHeads(int partition, String id) {
    return query(EntityHeads.encodeQuery(id)).thenApply(EntityHeads::decode);
  }

  @Override
  public CompletionStage<ScanPage> scan(OperationKind kind, int partition, ScanRequest request) {
    return query(request.encode()).thenApply(ScanPage::decode);
  }

  @Override
  public CompletionStage<ReadStreamResponse> readStream(int partition, StreamWalk walk) {
    return completedFuture(walk(walk));
  }

  @Override
  public int maxBytes() {
    return 512 << 10;
  }

  @Override
  public int brokerId() {
    return 1;
  }
}
