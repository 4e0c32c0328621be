package io.tidemark.machine.core;

import io.tidemark.common.Compression;
import io.tidemark.common.Header;
import io.tidemark.coordinator.CoordinatorCalls;
import io.tidemark.log.compaction.KeepFrom;
import io.tidemark.machine.MachineType;
import io.tidemark.machine.internal.MachineTypes;
import io.tidemark.machine.internal.PayloadCodec;
import io.tidemark.machine.internal.TypeLogic;
import io.tidemark.memory.MemoryBudget;
import io.tidemark.memory.MemoryUse;
import io.tidemark.metadata.MetadataImage;
import io.tidemark.protocol.FetchRequest;
import io.tidemark.protocol.FetchResponse;
import io.tidemark.protocol.ReadStreamRequest;
import io.tidemark.protocol.ReadStreamResponse;
import io.tidemark.record.Record;
import io.tidemark.record.RecordBatch;
import io.tidemark.record.RecordBatchBuilder;
import io.tidemark.record.RecordBatches;
import io.tidemark.standby.StateHost;
import io.tidemark.standby.StateLog;
import io.tidemark.standby.Turn;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.reflect.Proxy;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayDeque;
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
final class HostedPartition<S> {
  final Queue<Runnable> reads = new ArrayDeque<>();
  MemoryBudget memory = MemoryBudget.unlimited();
  MachineHost<S> host;
  int versionOfAll = 1;
  long applied;

  /** Changes each batch that a fetch returns, as a damaged log would. Null leaves the batch out. */
  UnaryOperator<RecordBatch> damage = UnaryOperator.identity();

  private final NavigableMap<Long, Record> log = new TreeMap<>();
  private final Map<Long, Object> attachments = new HashMap<>();
  private TypeLogic<S> logic;
  private long end;
  private long now;

  /** Another process loads the committed records, and leads. */
  void lead(MachineType<?, S> type) {
    reads.clear();
    end = applied;
    log.tailMap(end).clear();
    logic = MachineTypes.logicOf(type, new PayloadCodec(getClass().getClassLoader()));
    Object ports =
        Proxy.newProxyInstance(
            getClass().getClassLoader(),
            new Class<?>[] {StateHost.class, StateLog.class},
            (proxy, method, it) -> called(method.getName(), it));
    host = new MachineHost<>(logic, (StateHost) ports, new UUID(1, 2));
    log.values().forEach(it -> host.apply(it, null));
    host.lead((StateLog) ports);
  }

  @SuppressWarnings("unchecked")
  private Object called(String method, Object[] it) {
    return switch (method) {
      case "now", "timestamp" -> now;
      case "applied" -> applied;
      case "nextOffset", "nextRevision" -> end;
      case "uncommittedBytes" -> (end - applied) << 16;
      case "version" -> versionOfAll;
      case "maxBytes" -> 1 << 20;
      case "isCaughtUp" -> true;
      case "isBusy", "holdsWork" -> false;
      case "peers" -> List.of();
      case "image" -> MetadataImage.EMPTY;
      case "hosting" -> MetadataImage.EMPTY.hosting("");
      case "memory" -> memory.open((MemoryUse) it[0], "test");
      case "newTurn" -> new Turn(new CoordinatorCalls(1, List.of(), 0), (Runnable) it[0]);
      case "askLog" -> reads.add(() -> ((Consumer<Object>) it[1]).accept(read(it[0])));
      case "offload" ->
          reads.add(() -> ((Consumer<Object>) it[1]).accept(((Supplier<?>) it[0]).get()));
      case "append" -> {
        log.put(
            end, new Record(end, 0, (ByteBuffer) it[0], (ByteBuffer) it[1], (List<Header>) it[2]));
        attachments.put(end, it[3]);
        yield end++;
      }
      case "partition", "warn", "endGroup", "replaceAttachment", "diskFull" -> null;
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
      return ReadStreamResponse.of(((ReadStreamRequest) request).walk().read(this::batchAt));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** A record of the runtime stands for a removed one. */
  private RecordBatch batchAt(long offset) {
    Record it = log.getOrDefault(offset, new Record(0, 0, ByteBuffer.allocate(3), null, List.of()));
    RecordBatchBuilder batch = new RecordBatchBuilder(Compression.NONE, 256);
    batch.append(0, it.key(), it.value(), it.headers());
    return RecordBatch.at(batch.build(offset, 0), 0);
  }

  MachineReply run(String id, Object command) {
    return run(new MachineCall(id, "", logic.encodeCall(command)));
  }

  MachineReply run(MachineCall call) {
    ByteBuffer reply;
    while ((reply = host.command(call.encode())) == null) {
      reads.remove().run();
    }
    return MachineReply.decode(reply);
  }

  void commit() {
    for (long until = end; applied < until; ) {
      Record record = log.get(applied++);
      host.apply(record, attachments.remove(record.offset()));
    }
    host.afterApply();
  }

  void tick() {
    now += 1_000_000_000;
    host.timePassed();
  }

  void settleAfter(Duration time) {
    now += time.toNanos();
    settle();
  }

  void settle() {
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
    Collection<Record> old = log.headMap(host.compactionLimit(applied)).values();
    Map<ByteBuffer, Long> kept =
        old.stream().collect(Collectors.toMap(Record::key, KeepFrom::of, Math::max));
    old.removeIf(it -> it.value() == null || it.offset() < kept.get(it.key()));
    return log.values();
  }
}
