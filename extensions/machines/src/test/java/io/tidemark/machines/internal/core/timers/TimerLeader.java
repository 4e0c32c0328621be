package io.tidemark.machines.internal.core.timers;

import io.tidemark.common.Compression;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.coordinator.CoordinatorRequestSender;
import io.tidemark.internal.coordinator.CoordinatorRuntimeEffect;
import io.tidemark.internal.format.StreamPage;
import io.tidemark.internal.memory.MemoryBudget;
import io.tidemark.internal.memory.MemoryCategory;
import io.tidemark.internal.protocol.replica.ReadStreamRequest;
import io.tidemark.internal.protocol.replica.ReadStreamResponse;
import io.tidemark.internal.record.Record;
import io.tidemark.internal.record.RecordBatchBuilder;
import io.tidemark.internal.standby.ReplicatedStateContext;
import io.tidemark.internal.standby.ReplicatedStateLog;
import io.tidemark.internal.standby.TimeSlice;
import io.tidemark.machines.internal.core.model.MachineRecords;
import io.tidemark.machines.internal.core.model.MonotonicClusterTime;
import io.tidemark.machines.internal.core.model.TimerRecord;
import java.lang.reflect.Proxy;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.UUID;
import java.util.function.Consumer;

/** The timers of a leader, with a mailbox, a log and a clock that the test controls. */
final class TimerLeader implements TimerScheduler.Runner {
  final MemoryBudget memory = new MemoryBudget(256 << 10);
  final Queue<Runnable> mailbox = new ArrayDeque<>();
  final List<String> fired = new ArrayList<>();
  Consumer<TimerRecord> handler = it -> {};
  long clockMs;
  long unreadable = -1;
  long uncommittedBytes;

  private final List<Record> records = new ArrayList<>();
  private final ReplicatedStateContext host = fake(ReplicatedStateContext.class);
  private final MonotonicClusterTime stopwatch = new MonotonicClusterTime(host);
  private final CoordinatorRequestSender calls = new CoordinatorRequestSender(1, List.of(), 0);
  private long inputMs;
  private int applied;

  final MachineTimers timers =
      new MachineTimers(stopwatch, memory.open(MemoryCategory.TIMERS, "test"), new UUID(1, 2));
  TimerScheduler due;

  TimerLeader() {
    calls.measureInputsWith(() -> (clockMs - inputMs) * 1_000_000);
    stopwatch.setLeading(true);
    lead();
  }

  void lead() {
    due = new TimerScheduler(host, fake(ReplicatedStateLog.class), stopwatch, timers, this);
  }

  private <T> T fake(Class<T> type) {
    return type.cast(
        Proxy.newProxyInstance(
            type.getClassLoader(),
            new Class<?>[] {type},
            (proxy, method, it) -> called(method.getName(), it)));
  }

  @SuppressWarnings("unchecked")
  private Object called(String method, Object[] it) {
    return switch (method) {
      case "nowNanos" -> inputMs * 1_000_000;
      case "timestamp" -> inputMs;
      case "appliedOffset" -> (long) applied;
      case "nextOffset" -> (long) records.size();
      case "uncommittedBytes" -> uncommittedBytes;
      case "maxBytes" -> 1 << 20;
      case "partition", "warn", "endGroup" -> null;
      case "append" -> append((ByteBuffer) it[0], (ByteBuffer) it[1]);
      case "newTimeSlice" -> new TimeSlice(calls, (Runnable) it[0]);
      case "sendToLocalReplica" ->
          mailbox.add(() -> ((Consumer<Object>) it[1]).accept(read((ReadStreamRequest) it[0])));
      default -> throw new UnsupportedOperationException(method);
    };
  }

  private long append(ByteBuffer key, ByteBuffer value) {
    uncommittedBytes += 100;
    records.add(new Record(records.size(), 0, key, value, MachineRecords.STANDALONE_HEADERS));
    return records.size() - 1;
  }

  private ReadStreamResponse read(ReadStreamRequest request) {
    Record it = records.get((int) request.walk().offset());
    RecordBatchBuilder batch = new RecordBatchBuilder(Compression.NONE, 256);
    batch.append(0, it.key(), it.value(), it.headers());
    return it.offset() == unreadable
        ? ReadStreamResponse.failed(ErrorCode.OFFSET_NOT_AVAILABLE)
        : ReadStreamResponse.of(new StreamPage(it.offset(), -1, 0, batch.build(0, -1)));
  }

  void change(TimerRecord change) {
    due.requireMemory(List.of(change));
    due.append(change);
  }

  void commit() {
    inputMs = clockMs;
    uncommittedBytes = 0;
    while (applied < records.size()) {
      Record record = records.get(applied++);
      due.handleCommitted(record, timers.apply(record));
    }
    due.afterApply();
  }

  void tick(long ms) {
    clockMs += ms;
    inputMs = clockMs;
    due.handleTimePassed();
  }

  /** Handles the inputs that a call would wait for if it came now. */
  void handleWaiting() {
    for (int left = mailbox.size(); left > 0; left--) {
      inputMs = clockMs;
      mailbox.remove().run();
      for (CoordinatorRuntimeEffect effect : calls.drainEffects()) {
        var next = (CoordinatorRuntimeEffect.Yield) effect;
        mailbox.add(() -> calls.handleResponse(next.requestId(), next.response()));
      }
    }
  }

  void advanceMillis(long ms) {
    commit();
    tick(ms);
    while (!mailbox.isEmpty()) {
      handleWaiting();
      commit();
    }
  }

  @Override
  public boolean mayFire() {
    return true;
  }

  @Override
  public boolean ensureLoaded(TimerRecord timer) {
    return true;
  }

  @Override
  public boolean runAfterLoad(TimerRecord timer, Runnable then) {
    throw new UnsupportedOperationException("all machines are loaded");
  }

  @Override
  public void fire(TimerRecord timer) {
    handler.accept(timer);
    change(timer.tombstone());
    fired.add(timer.machineId());
  }
}
