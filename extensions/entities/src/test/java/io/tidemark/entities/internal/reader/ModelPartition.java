package io.tidemark.entities.internal.reader;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.tidemark.common.Compression;
import io.tidemark.common.ErrorCode;
import io.tidemark.common.Header;
import io.tidemark.common.JournalException;
import io.tidemark.internal.entityjournal.JournalRecord;
import io.tidemark.internal.entityjournal.ScanPage;
import io.tidemark.internal.entityjournal.ScanRequest;
import io.tidemark.internal.entityjournal.SerializedPayload;
import io.tidemark.internal.entityjournal.StoredEvent;
import io.tidemark.internal.entityjournal.StreamId;
import io.tidemark.internal.entityjournal.state.JournalState;
import io.tidemark.internal.format.FieldWriter;
import io.tidemark.internal.format.StreamLinkHeader;
import io.tidemark.internal.memory.MemoryBudget;
import io.tidemark.internal.memory.MemoryCategory;
import io.tidemark.internal.protocol.OperationKind;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.replica.FetchRequest;
import io.tidemark.internal.protocol.replica.FetchResponse;
import io.tidemark.internal.record.RecordBatch;
import io.tidemark.internal.record.RecordBatchBuilder;
import io.tidemark.internal.standby.ReplicatedStateContext;
import io.tidemark.internal.stream.CheckpointReader;
import io.tidemark.internal.stream.CheckpointWriter;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.UUID;
import java.util.concurrent.CompletionStage;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;

/** A journal of one partition with the real state, a log in memory, and steps in a random order. */
final class ModelPartition implements ScanPort {
  private final PartitionId id;
  private final Random random;
  private final List<Runnable> steps = new ArrayList<>();
  private final List<ByteBuffer> log = new ArrayList<>();
  private final Map<StreamId, Long> numbers = new HashMap<>();
  JournalState state;

  int epoch;
  long now;
  int requests;
  long readRecords;
  double failureRate;

  ModelPartition(long topic, Random random) {
    this.id = new PartitionId(new UUID(0, topic), 0);
    this.random = random;
    load();
  }

  @SuppressWarnings("unchecked")
  private void load() {
    java.lang.reflect.InvocationHandler calls =
        (proxy, method, args) ->
            switch (method.getName()) {
              case "partition" -> id;
              case "appliedOffset" -> (long) log.size();
              case "isCaughtUp" -> true;
              case "maxBytes" -> 1 << 20;
              case "openMemoryAccount" ->
                  MemoryBudget.unlimited().open((MemoryCategory) args[0], "test");
              case "runQueryStep" -> {
                ((Consumer<Object>) args[1]).accept(args[0]);
                yield null;
              }
              case "sendToLocalReplica" ->
                  steps.add(
                      () -> ((Consumer<Object>) args[1]).accept(fetch((FetchRequest) args[0])));
              default -> throw new UnsupportedOperationException(method.getName());
            };
    var host =
        (ReplicatedStateContext)
            java.lang.reflect.Proxy.newProxyInstance(
                getClass().getClassLoader(), new Class<?>[] {ReplicatedStateContext.class}, calls);
    state = new JournalState(host, id.topicId());
  }

  void restartFromCheckpoint() {
    CheckpointWriter out = new CheckpointWriter();
    state.writeCheckpoint(out);
    load();
    state.readCheckpoint(new CheckpointReader(out.finish(null)));
  }

  private FetchResponse fetch(FetchRequest request) {
    FieldWriter out = new FieldWriter();
    for (int at = (int) request.fetchOffset();
        at < log.size() && out.toBuffer().remaining() < request.maxBytes();
        at++) {
      out.writeRaw(log.get(at));
      readRecords++;
    }
    return FetchResponse.of(log.size(), 0, 1, epoch).withRecords(out.toBuffer());
  }

  /** Returns the offset. */
  long write(String entity, String tag) {
    var event =
        new StoredEvent(
            /* sequenceNr= */ 0,
            /* timestamp= */ 0,
            /* writer= */ "",
            /* adapterManifest= */ "",
            List.of(tag),
            new SerializedPayload(1, "", ByteBuffer.allocate(200)),
            Optional.empty());
    return append(
        StreamId.Kind.EVENTS.of(entity),
        new JournalRecord.Events(1, List.of(event, event)).encode());
  }

  long purge(String entity) {
    return append(StreamId.Kind.EVENTS.of(entity), null);
  }

  private long append(StreamId stream, ByteBuffer value) {
    long offset = log.size();
    List<Header> link =
        List.of(new StreamLinkHeader(-1, numbers.merge(stream, 1L, Long::sum)).header());
    RecordBatchBuilder batch = new RecordBatchBuilder(Compression.NONE, 512);
    batch.append(0, UTF_8.encode(stream.key()), value, link);
    log.add(batch.build(offset, epoch));
    state.recordLeaderEpoch(epoch, offset);
    state.apply(RecordBatch.at(log.get((int) offset), 0).records().get(0), null);
    state.afterApply();
    return offset;
  }

  /** Returns false if nothing is left to do. */
  boolean step() {
    if (steps.isEmpty()) {
      return false;
    }
    steps.remove(random.nextInt(steps.size())).run();
    return true;
  }

  @Override
  public void sendCheckedScan(
      int partition,
      ScanRequest scan,
      Function<ScanPage, CompletionStage<?>> check,
      BiConsumer<ScanPage, Throwable> then) {
    sendScan(OperationKind.READ_LOCAL, partition, scan, then);
  }

  @Override
  public void sendScan(
      OperationKind kind, int partition, ScanRequest scan, BiConsumer<ScanPage, Throwable> then) {
    requests++;
    Runnable query =
        () ->
            state.handleQuery(
                scan.encode(), page -> steps.add(() -> then.accept(ScanPage.decode(page), null)));
    if (random.nextDouble() < failureRate) {
      steps.add(
          () -> then.accept(null, new JournalException(ErrorCode.REQUEST_TIMED_OUT, "planted")));
    } else if (kind == OperationKind.WATCH) {
      state.watch(scan.encode(), scan.from().offset(), () -> steps.add(query));
    } else {
      steps.add(query);
    }
  }

  @Override
  public void schedule(Duration delay, Runnable task) {
    steps.add(task);
  }

  @Override
  public String topic() {
    return "model";
  }

  @Override
  public long nowNanos() {
    return now;
  }
}
