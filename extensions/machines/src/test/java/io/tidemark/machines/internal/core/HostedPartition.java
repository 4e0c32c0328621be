package io.tidemark.machines.internal.core;

import io.tidemark.common.Compression;
import io.tidemark.common.Header;
import io.tidemark.internal.coordinator.CoordinatorRequestSender;
import io.tidemark.internal.format.KeepFromHeader;
import io.tidemark.internal.memory.MemoryBudget;
import io.tidemark.internal.memory.MemoryCategory;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.protocol.replica.FetchRequest;
import io.tidemark.internal.protocol.replica.FetchResponse;
import io.tidemark.internal.protocol.replica.ReadStreamRequest;
import io.tidemark.internal.protocol.replica.ReadStreamResponse;
import io.tidemark.internal.record.Record;
import io.tidemark.internal.record.RecordBatch;
import io.tidemark.internal.record.RecordBatchBuilder;
import io.tidemark.internal.record.RecordBatches;
import io.tidemark.internal.standby.NodeStart;
import io.tidemark.internal.standby.ReplicatedStateContext;
import io.tidemark.internal.standby.ReplicatedStateLog;
import io.tidemark.internal.standby.TimeSlice;
import io.tidemark.internal.stream.CheckpointWriter;
import io.tidemark.internal.stream.StateCheckpoint;
import io.tidemark.machines.MachineType;
import io.tidemark.machines.internal.MachineTypeAccess;
import io.tidemark.machines.internal.MachineTypeLogic;
import io.tidemark.machines.internal.codec.AkkaSerializerBindings;
import io.tidemark.machines.internal.core.model.MachineCall;
import io.tidemark.machines.internal.core.model.MachineReply;
import io.tidemark.machines.internal.core.timers.TimerCrashGuard;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.reflect.Proxy;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Queue;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.LongStream;

/** A leading {@link MachineHost}, whose commits, reads and compactions the test controls. */
public final class HostedPartition<S> {
  public final Queue<Runnable> reads = new ArrayDeque<>();
  public MemoryBudget memory = MemoryBudget.unlimited();
  public MachineHost<S> host;
  int committedVersion = 1;
  long applied;

  /** When the next process starts. All records have the timestamp 0. */
  long nodeStartMs = 1;

  /** The warnings of the current process. */
  final List<String> warnings = new ArrayList<>();

  /** Changes each batch that a fetch returns, as a damaged log would. Null leaves the batch out. */
  UnaryOperator<RecordBatch> damage = UnaryOperator.identity();

  private final NavigableMap<Long, Record> log = new TreeMap<>();
  private final Map<Long, Object> attachments = new HashMap<>();
  private MachineTypeLogic<S> logic;
  private long end;
  private long now;

  /** Another process loads the committed records, and leads. */
  public void lead(MachineType<?, S> type) {
    lead(type, null, /* isGraceful= */ false);
  }

  /** Like {@link #lead(MachineType)}, after a graceful shutdown that leaves a sample of states. */
  void leadAfterShutdown(MachineType<?, S> type) {
    lead(type, takeSample(), /* isGraceful= */ true);
  }

  ByteBuffer takeSample() {
    CheckpointWriter checkpoint = new CheckpointWriter();
    host.writeCheckpoint(checkpoint);
    return checkpoint.finish(new StateCheckpoint.Origin("", "", applied, 0)).sample();
  }

  /** Starts another process with a sample, or with null for none. */
  void lead(MachineType<?, S> type, ByteBuffer stateSample, boolean isGraceful) {
    reads.clear();
    end = applied;
    log.tailMap(end).clear();
    logic =
        MachineTypeAccess.logicOf(type, new AkkaSerializerBindings(getClass().getClassLoader()));
    Object ports =
        Proxy.newProxyInstance(
            getClass().getClassLoader(),
            new Class<?>[] {ReplicatedStateContext.class, ReplicatedStateLog.class},
            (proxy, method, it) -> handlePortCall(method.getName(), it));
    warnings.clear();
    host =
        new MachineHost<>(
            logic,
            (ReplicatedStateContext) ports,
            new UUID(1, 2),
            TimerCrashGuard.NONE,
            new NodeStart(nodeStartMs, isGraceful));
    if (stateSample != null) {
      host.readStateSample(stateSample);
    }
    log.values().forEach(it -> host.apply(it, null));
    host.becomeLeader((ReplicatedStateLog) ports);
  }

  @SuppressWarnings("unchecked")
  private Object handlePortCall(String method, Object[] it) {
    return switch (method) {
      case "nowNanos", "timestamp" -> now;
      case "appliedOffset" -> applied;
      case "nextOffset", "nextRevision" -> end;
      case "uncommittedBytes" -> (end - applied) << 16;
      case "committedVersion" -> committedVersion;
      case "maxBytes" -> 1 << 20;
      case "isCaughtUp", "isLoaded" -> true;
      case "isBacklogged", "pausesSideEffects" -> false;
      case "topicName" -> "__machines." + logic.name();
      case "peers" -> List.of();
      case "image" -> MetadataImage.EMPTY;
      case "hosting" -> MetadataImage.EMPTY.hosting("");
      case "openMemoryAccount" -> memory.open((MemoryCategory) it[0], "test");
      case "newTimeSlice" ->
          new TimeSlice(new CoordinatorRequestSender(1, List.of(), 0), (Runnable) it[0]);
      case "sendToLocalReplica" -> reads.add(() -> ((Consumer<Object>) it[1]).accept(read(it[0])));
      case "offload" ->
          reads.add(() -> ((Consumer<Object>) it[1]).accept(((Supplier<?>) it[0]).get()));
      case "append" -> {
        log.put(
            end, new Record(end, 0, (ByteBuffer) it[0], (ByteBuffer) it[1], (List<Header>) it[2]));
        attachments.put(end, it[3]);
        yield end++;
      }
      case "warn" -> warnings.add((String) it[0]);
      case "partition", "endGroup", "replaceAttachment", "diskFullReason" -> null;
      default -> throw new UnsupportedOperationException(method);
    };
  }

  private Object read(Object request) {
    if (request instanceof FetchRequest it) {
      return FetchResponse.of(applied, 0, -1, -1)
          .withRecords(
              RecordBatches.join(
                  LongStream.range(it.fetchOffset(), applied)
                      .limit(30)
                      .mapToObj(this::batchAt)
                      .map(damage)
                      .filter(Objects::nonNull)
                      .toList()));
    }
    try {
      return ReadStreamResponse.of(((ReadStreamRequest) request).walk().readPage(this::batchAt));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** A record of the runtime stands for a removed one. */
  private RecordBatch batchAt(long offset) {
    Record it =
        log.getOrDefault(
            offset,
            new Record(
                /* offset= */ 0,
                /* timestamp= */ 0,
                /* key= */ ByteBuffer.allocate(3),
                /* value= */ null,
                List.of()));
    RecordBatchBuilder batch = new RecordBatchBuilder(Compression.NONE, 256);
    batch.append(0, it.key(), it.value(), it.headers());
    return RecordBatch.at(batch.build(offset, 0), 0);
  }

  public MachineReply run(String id, Object command) {
    return run(new MachineCall(id, "", logic.encodeCall(command)));
  }

  MachineReply run(MachineCall call) {
    ByteBuffer reply;
    while ((reply = host.handleCommand(call.encode())) == null) {
      reads.remove().run();
    }
    return MachineReply.decode(reply);
  }

  Object query(String id, Object query) {
    Queue<ByteBuffer> replies = new ArrayDeque<>();
    host.handleQuery(new MachineCall(id, "", logic.encodeCall(query)).encode(), replies::add);
    while (replies.isEmpty()) {
      reads.remove().run();
    }
    return logic.decodeReply(query, MachineReply.decode(replies.remove()).value());
  }

  public void commit() {
    for (long until = end; applied < until; ) {
      Record record = log.get(applied++);
      host.apply(record, attachments.remove(record.offset()));
    }
    host.afterApply();
  }

  void tick() {
    now += 1_000_000_000;
    host.handleTimePassed();
  }

  void settleAfter(Duration time) {
    now += time.toNanos();
    settle();
  }

  public void settle() {
    for (int i = 0; i < 10; i++) {
      tick();
      while (!reads.isEmpty()) {
        reads.remove().run();
      }
      commit();
    }
  }

  /** Returns the records that are left. */
  Collection<Record> compact() {
    Collection<Record> old = log.headMap(applied).values();
    Map<ByteBuffer, Long> kept =
        old.stream()
            .collect(Collectors.toMap(Record::key, KeepFromHeader::keepFromOffset, Math::max));
    old.removeIf(it -> it.value() == null || it.offset() < kept.get(it.key()));
    return log.values();
  }
}
