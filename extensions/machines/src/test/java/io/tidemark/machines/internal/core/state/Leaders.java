package io.tidemark.machines.internal.core.state;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.clock.AgreedTime;
import io.tidemark.internal.coordinator.CoordinatorRuntimeEffect;
import io.tidemark.internal.format.KeepFromHeader;
import io.tidemark.internal.memory.MemoryBudget;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.protocol.LengthPrefixedList;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.Response;
import io.tidemark.internal.protocol.metadata.MetadataRecord;
import io.tidemark.internal.protocol.metadata.PartitionState;
import io.tidemark.internal.protocol.metadata.RestoreOrigin;
import io.tidemark.internal.protocol.replica.FetchRequest;
import io.tidemark.internal.protocol.replica.FetchResponse;
import io.tidemark.internal.protocol.replica.ProduceRequest;
import io.tidemark.internal.protocol.replica.ProduceResponse;
import io.tidemark.internal.protocol.replica.ReadStreamRequest;
import io.tidemark.internal.protocol.replica.ReadStreamResponse;
import io.tidemark.internal.protocol.replica.SessionRequest;
import io.tidemark.internal.protocol.replica.SessionRequest.QueryPeer;
import io.tidemark.internal.protocol.replica.SessionResponse.Replied;
import io.tidemark.internal.record.BatchRewriter;
import io.tidemark.internal.record.Record;
import io.tidemark.internal.record.RecordBatch;
import io.tidemark.internal.record.RecordBatches;
import io.tidemark.internal.standby.Standby;
import io.tidemark.internal.standby.checkpoint.CheckpointScheduler;
import io.tidemark.machines.MachineType;
import io.tidemark.machines.internal.MachineTypeAccess;
import io.tidemark.machines.internal.MachineTypeLogic;
import io.tidemark.machines.internal.codec.AkkaSerializerBindings;
import io.tidemark.machines.internal.core.MachineHost;
import io.tidemark.machines.internal.core.MachinesStatus;
import io.tidemark.machines.internal.core.model.MachineCall;
import io.tidemark.machines.internal.core.model.MachineRecords;
import io.tidemark.machines.internal.core.model.MachineReply;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Stream;

/** The standbys of state machine partitions, with logs and a clock that the test controls. */
public final class Leaders {
  private final AkkaSerializerBindings bindings =
      new AkkaSerializerBindings(getClass().getClassLoader());
  private final Map<PartitionId, Partition> partitions = new LinkedHashMap<>();
  private final Queue<Runnable> steps = new ArrayDeque<>();
  private MetadataImage image = MetadataImage.EMPTY;
  private long nowMs;
  public boolean hasMoreCapablePeer;
  public List<Integer> replicas = List.of(1);
  public MemoryBudget memory = MemoryBudget.unlimited();

  /** Returns its first partition. */
  public Partition start(MachineType<?, ?> type, int count) {
    UUID topic = new UUID(1, image.nextOffset());
    change(new MetadataRecord.TopicCreated(type.topic(), topic, Map.of()));
    for (int i = count - 1; i >= 0; i--) {
      Partition it =
          new Partition(new PartitionId(topic, i), MachineTypeAccess.logicOf(type, bindings));
      partitions.put(it.id, it);
      it.restart();
    }
    advanceMillis(100);
    return partitions.get(new PartitionId(topic, 0));
  }

  public void setSideEffectsPaused(boolean isOn) {
    change(
        new MetadataRecord.OriginChanged(
            RestoreOrigin.NONE.withOrder(RestoreOrigin.NONE.order(), isOn)));
  }

  void change(MetadataRecord record) {
    image = image.apply(image.nextOffset(), record);
    partitions.values().forEach(it -> it.input(core -> core.handleMetadataChange(image)));
  }

  /** Runs commits, requests and responses, without a tick. */
  private void runSteps() {
    while (!steps.isEmpty()) {
      steps.remove().run();
    }
  }

  public void advanceMillis(long ms) {
    runSteps();
    for (long end = nowMs + ms; nowMs < end; ) {
      nowMs += 50;
      partitions.values().forEach(it -> it.input(Standby::handleTimePassed));
      runSteps();
    }
  }

  public final class Partition {
    final PartitionId id;
    public final List<RecordBatch> log = new ArrayList<>();
    private final List<Runnable> fetches = new ArrayList<>();
    private MachineTypeLogic<?> logic;
    private MachineHost<?> machines;
    private Standby core;
    private int epoch;

    Partition(PartitionId id, MachineTypeLogic<?> logic) {
      this.id = id;
      this.logic = logic;
    }

    public void update(MachineType<?, ?> type) {
      logic = MachineTypeAccess.logicOf(type, bindings);
      restart();
    }

    public void restart() {
      Standby.Setup setup =
          new Standby.Setup(
              1,
              id,
              host -> machines = new MachineHost<>(logic, host, id.topicId()),
              status -> {},
              SessionRequest.SESSION_TIMEOUT_NANOS,
              () -> null,
              memory,
              CheckpointScheduler.Setup.NONE);
      core = new Standby(setup, 0);
      elect();
    }

    /** Uncommitted records are lost. */
    public void elect() {
      epoch++;
      change(
          new MetadataRecord.PartitionChanged(
              id, new PartitionState(replicas, replicas, List.of(), 1, epoch, epoch, false)));
    }

    public MachineReply command(String machine, Object command) {
      return call(new MachineCall(machine, "", logic.encodeCall(command)));
    }

    public MachineReply call(MachineCall call) {
      ByteBuffer reply = machines.handleCommand(call.encode());
      input(Standby::handleDeadline);
      // Like the runtime, it calls again when the command has waited for the log.
      if (reply == null && !steps.isEmpty()) {
        runSteps();
        return call(call);
      }
      return MachineReply.decode(reply);
    }

    public MachineReply read(MachineCall call) {
      List<ByteBuffer> responses = new ArrayList<>();
      startRead(call, responses::add);
      advanceMillis(50);
      return MachineReply.decode(responses.get(0));
    }

    /** If the query has to read the log, it is answered only when the test lets time pass. */
    public void startRead(MachineCall call, Consumer<ByteBuffer> respond) {
      machines.handleQuery(call.encode(), respond);
    }

    /** Of a machine in any partition of this type. */
    public Object state(String machine) {
      int count = image.topicsById().get(id.topicId()).partitions();
      Partition own =
          partitions.get(new PartitionId(id.topicId(), MachineCall.partitionOf(machine, count)));
      if (own.machines.parts.store.load(machine, null)) {
        advanceMillis(50);
      }
      return own.machines.parts.store.find(machine).state();
    }

    public boolean isFitToLead() {
      return machines.isHealthy();
    }

    public MachinesStatus status() {
      return machines.status();
    }

    /** Returns the kinds of the records that are left. */
    public List<Character> compact() {
      Map<ByteBuffer, Long> keepFrom = new HashMap<>();
      records()
          .forEach(it -> keepFrom.merge(it.key(), KeepFromHeader.keepFromOffset(it), Math::max));
      log.replaceAll(
          batch -> {
            BatchRewriter rest = new BatchRewriter(batch.baseOffset(), Integer.MAX_VALUE);
            rest.filterKeepingHeader(
                batch, it -> it.hasValue() && it.offset() >= keepFrom.get(it.key()));
            return rest.takeFinished(Integer.MAX_VALUE).list().get(0);
          });
      return records().map(it -> MachineRecords.kindOf(it.key())).toList();
    }

    Stream<Record> records() {
      return log.stream().flatMap(it -> it.records().stream());
    }

    private long end() {
      return log.isEmpty() ? 0 : log.get(log.size() - 1).nextOffset();
    }

    private RecordBatch batchAt(long offset) {
      return log.stream().filter(it -> it.nextOffset() > offset).findFirst().orElse(null);
    }

    private void input(Function<Standby, List<CoordinatorRuntimeEffect>> input) {
      Standby own = core;
      for (var effect : input.apply(own.atTime(nowMs * 1_000_000, AgreedTime.exactly(nowMs)))) {
        if (effect instanceof CoordinatorRuntimeEffect.Send it) {
          steps.add(() -> serve(it.request(), responderFor(own, it.requestId())));
        } else if (effect instanceof CoordinatorRuntimeEffect.Offload it) {
          responderFor(own, it.requestId()).accept(it.work().get());
        } else if (effect instanceof CoordinatorRuntimeEffect.Fault it) {
          throw it.cause();
        }
      }
    }

    private Consumer<Response> responderFor(Standby own, long request) {
      return response ->
          steps.add(
              () -> input(it -> it == own ? it.handleResponse(request, response) : List.of()));
    }

    private void serve(Object request, Consumer<Response> respond) {
      if (request instanceof QueryPeer && hasMoreCapablePeer) {
        respond.accept(
            Replied.of(0, List.of(ByteBuffer.wrap(new byte[] {PeerCapabilityPoller.WOULD_LEAD}))));
      } else if (request instanceof ProduceRequest it && it.leaderEpoch() == epoch) {
        respond.accept(
            new ProduceResponse(ErrorCode.NONE, end(), 0, FetchResponse.CurrentLeader.UNKNOWN, ""));
        log.add(RecordBatch.at(LengthPrefixedList.copyOf(it.batches()).putLong(0, end()), 0));
        steps.addAll(fetches);
        fetches.clear();
      } else if (request instanceof FetchRequest it && it.fetchOffset() >= end()) {
        fetches.add(() -> serve(it, respond));
      } else if (request instanceof FetchRequest it) {
        ByteBuffer one = RecordBatches.join(List.of(batchAt(it.fetchOffset())));
        respond.accept(FetchResponse.of(end(), 0, -1, -1).withRecords(one));
      } else if (request instanceof ReadStreamRequest it) {
        try {
          respond.accept(ReadStreamResponse.of(it.walk().readPage(this::batchAt)));
        } catch (IOException e) {
          throw new UncheckedIOException(e);
        }
      }
    }
  }
}
