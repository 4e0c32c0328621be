package io.tidemark.simulation;

import static io.tidemark.simulation.engine.ClusterInvariant.JOURNAL_INDEX_MATCHES_LOG;
import static io.tidemark.simulation.engine.ClusterInvariant.STATE_MACHINE_REPLICAS_AGREE;

import io.tidemark.internal.memory.MemoryAccount;
import io.tidemark.internal.memory.MemoryBudget;
import io.tidemark.internal.memory.MemoryCategory;
import io.tidemark.internal.record.Record;
import io.tidemark.internal.record.RecordReader;
import io.tidemark.internal.standby.ReplicatedState;
import io.tidemark.internal.standby.ReplicatedStateContext;
import io.tidemark.internal.stream.StreamIndex;
import io.tidemark.machines.internal.core.MachineHost;
import io.tidemark.machines.internal.core.idempotency.IdempotencyKeyRecord;
import io.tidemark.machines.internal.core.lists.ListRecord;
import io.tidemark.machines.internal.core.model.MachineRecords;
import io.tidemark.machines.internal.core.model.TimerRecord;
import io.tidemark.simulation.engine.InvariantViolation;
import io.tidemark.simulation.model.SimulatedBatch;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.UUID;

/**
 * Checks that a replica which starts from a checkpoint has the same state as if it had replayed its
 * whole, uncompacted log. A checkpoint is a local file with the in-memory indexes of a partition of
 * state machines or of the entity journal.
 *
 * <p>The check reads the indexes by reflection, because comparing two checkpoints would miss
 * whatever both leave out.
 */
final class CheckpointChecker {
  private CheckpointChecker() {}

  static void compareWithFullLoad(SimulatedStandby standby, ReplicatedState restored) {
    Simulation sim = standby.broker.node().sim;
    var partition = sim.invariants.image().partition(standby.partition);
    // After an unclean election, the oracle may have another history than this replica.
    if (partition == null || partition.uncleanEpoch() > 0) {
      return;
    }
    LogOracle oracle = sim.invariants.partition(standby.partition).oracle();
    long end = standby.host.appliedOffset();
    if (oracle.batchAt(0) == null || oracle.end() < end) {
      return;
    }
    ReplicatedState full = standby.newState(withoutEffects(standby.host), new UUID(1, 1));
    List<Record> records = new ArrayList<>();
    for (SimulatedBatch batch : oracle.committed()) {
      for (RecordReader reader = batch.batch().reader(); reader.next() && reader.offset() < end; ) {
        Record record = reader.record();
        if (!MachineRecords.decodeUtf8(record.key()).startsWith("\0\0")) {
          full.apply(record, null);
          records.add(record);
        }
      }
    }
    Map<String, Object> found = describe(restored, records);
    describe(full, records)
        .forEach(
            (name, expected) -> {
              if (!Objects.equals(expected, found.get(name))) {
                throw new InvariantViolation(
                    full instanceof MachineHost
                        ? STATE_MACHINE_REPLICAS_AGREE
                        : JOURNAL_INDEX_MATCHES_LOG,
                    "%s has %s for %s after its checkpoint, but a full load has %s"
                        .formatted(standby.broker.node(), found.get(name), name, expected));
              }
            });
    sim.coverage.count("checkpoint-compared");
  }

  private static ReplicatedStateContext withoutEffects(ReplicatedStateContext real) {
    MemoryBudget memory = MemoryBudget.unlimited();
    return (ReplicatedStateContext)
        Proxy.newProxyInstance(
            ReplicatedStateContext.class.getClassLoader(),
            new Class<?>[] {ReplicatedStateContext.class},
            (proxy, method, args) -> {
              if (method.getReturnType() == MemoryAccount.class) {
                return memory.open((MemoryCategory) args[0], "full load");
              }
              if (method.getName().equals("isCaughtUp")) {
                return false;
              }
              return method.getReturnType() == void.class ? null : method.invoke(real, args);
            });
  }

  private static Map<String, Object> describe(ReplicatedState state, List<Record> records) {
    Map<String, Object> facts = new TreeMap<>();
    for (Record record : records) {
      facts.put(
          "the key at offset " + record.offset(),
          state instanceof MachineHost<?> machines
              ? entryOf(machines, record)
              : ((StreamIndex) field(state, "index")).get(record.key()));
    }
    if (state instanceof MachineHost<?> machines) {
      facts.put("the number of state machines", machines.parts.store.size());
      for (String path :
          List.of("timers.index.size", "store.empty.byOffset", "store.empty.ofDeleted")) {
        facts.put(path, field(machines.parts, path));
      }
    }
    return facts;
  }

  private static Object entryOf(MachineHost<?> state, Record record) {
    return switch (MachineRecords.kindOf(record.key())) {
      case 0 -> state.parts.store.lastOffset(MachineRecords.decodeUtf8(record.key()));
      case TimerRecord.KIND ->
          ((StreamIndex) field(state, "parts.timers.index")).get(record.key()).offset();
      case ListRecord.KIND -> {
        ListRecord entry = ListRecord.of(record);
        Object list = ((Map<?, ?>) field(state, "parts.lists.stored")).get(entry.listName());
        if (entry.machineId().isEmpty()) {
          yield list == null ? -1 : field(list, "version");
        }
        yield list != null
            && (Boolean) call(field(list, "ids"), "contains", String.class, entry.machineId());
      }
      case IdempotencyKeyRecord.KIND ->
          record.value() != null
              && ((List<?>)
                      call(
                          field(state, "parts.keys.index"),
                          "candidates",
                          ByteBuffer.class,
                          IdempotencyKeyRecord.read(record.value()).qualifiedKey()))
                  .contains(record.offset());
      default -> null;
    };
  }

  private static Object field(Object owner, String path) {
    Object value = owner;
    try {
      for (String name : path.split("\\.", -1)) {
        Field field = value.getClass().getDeclaredField(name);
        field.setAccessible(true);
        value = field.get(value);
      }
      return value;
    } catch (ReflectiveOperationException e) {
      throw new IllegalStateException("cannot read " + path, e);
    }
  }

  private static <T> Object call(Object owner, String name, Class<T> parameter, T argument) {
    try {
      Method method = owner.getClass().getDeclaredMethod(name, parameter);
      method.setAccessible(true);
      return method.invoke(owner, argument);
    } catch (ReflectiveOperationException e) {
      throw new IllegalStateException("cannot call " + name, e);
    }
  }
}
