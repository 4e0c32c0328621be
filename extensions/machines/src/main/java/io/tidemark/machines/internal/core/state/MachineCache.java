package io.tidemark.machines.internal.core.state;

import static java.util.concurrent.TimeUnit.MINUTES;

import io.tidemark.internal.memory.MemoryAccount;
import io.tidemark.internal.memory.MemoryCategory;
import io.tidemark.internal.standby.ReplicatedStateContext;
import io.tidemark.machines.internal.core.model.MachineState;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The least-recently-used cache of the state machines that a partition replica holds in memory. It
 * tracks their estimated heap size, and selects which to passivate when the count or memory limit
 * is exceeded (M12).
 */
final class MachineCache<S> {
  /**
   * The last entry stays until it has been idle this long, so an oversized state is not reloaded
   * for every command.
   */
  private static final long IDLE_NANOS = MINUTES.toNanos(1);

  private final ReplicatedStateContext context;
  private final int maxCount;
  private final MemoryAccount memory;

  /** The cached state machines by ID, least recently used first. */
  private final Map<String, MachineInstance<S>> machines =
      new LinkedHashMap<>(
          /* initialCapacity= */ 16, /* loadFactor= */ 0.75f, /* accessOrder= */ true);

  private long lastUsedNanos;

  MachineCache(ReplicatedStateContext context, int maxCount) {
    this.context = context;
    this.maxCount = maxCount;
    this.memory = context.openMemoryAccount(MemoryCategory.MACHINES);
  }

  /** Returns a state machine and marks it as recently used, or returns null if it is not cached. */
  @Nullable MachineInstance<S> get(String machineId) {
    lastUsedNanos = context.nowNanos();
    return machines.get(machineId);
  }

  void put(String machineId, MachineInstance<S> instance) {
    remove(machineId);
    machines.put(machineId, instance);
    updateHeapSize(instance);
  }

  /** Updates the memory account after a state machine's state has changed. */
  void updateHeapSize(MachineInstance<S> instance) {
    lastUsedNanos = context.nowNanos();
    memory.add(instance.updateHeapEstimate());
  }

  @Nullable MachineInstance<S> remove(String machineId) {
    MachineInstance<S> instance = machines.remove(machineId);
    if (instance != null) {
      memory.add(-instance.heapBytes());
    }
    return instance;
  }

  /** Returns the ID of the next state machine to passivate, or null if none has to be. */
  @Nullable String nextToEvict() {
    int minEntries = context.nowNanos() - lastUsedNanos < IDLE_NANOS ? 1 : 0;
    boolean isOverLimit = size() > maxCount || (size() > minEntries && memory.isAboveShare());
    return isOverLimit ? machines.keySet().iterator().next() : null;
  }

  /** Returns a copy of the cached IDs, least recently used first. */
  List<String> ids() {
    return List.copyOf(machines.keySet());
  }

  long heapBytes() {
    return memory.bytes();
  }

  int size() {
    return machines.size();
  }

  /** Returns the immutable committed states, without counting as a use. */
  List<MachineState<S>> states() {
    return machines.values().stream().map(MachineInstance::currentState).toList();
  }
}
