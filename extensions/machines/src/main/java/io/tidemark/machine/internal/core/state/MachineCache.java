package io.tidemark.machine.internal.core.state;

import static java.util.concurrent.TimeUnit.MINUTES;
import org.jspecify.annotations.Nullable;
import io.tidemark.internal.memory.MemoryAccount;
import io.tidemark.internal.memory.MemoryCategory;
import io.tidemark.internal.standby.ReplicatedStateContext;
import io.tidemark.machine.internal.core.model.MachineState;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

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

  private final ReplicatedStateContext host;
  private final int maxCount;
  private final MemoryAccount memory;

  /** The cached state machines by ID, least recently used first. */
  private final Map<String, MachineInstance<S>> machines = new LinkedHashMap<>(/* initialCapacity= */ 16, /* loadFactor= */ 0.75f, /* accessOrder= */ true);

  private long usedAt;

  MachineCache(ReplicatedStateContext host, int maxCount) {
    this.host = host;
    this.maxCount = maxCount;
    this.memory = host.memory(MemoryCategory.MACHINES);
  }

  /** Returns a state machine and marks it as recently used, or returns null if it is not cached. */
  @Nullable MachineInstance<S> get(String id) {
    usedAt = host.now();
    return machines.get(id);
  }

  void put(String id, MachineInstance<S> machine) {
    remove(id);
    machines.put(id, machine);
    changed(machine);
  }

  /** Updates the memory account after a state machine's state has changed. */
  void changed(MachineInstance<S> machine) {
    usedAt = host.now();
    memory.add(machine.weigh());
  }

  @Nullable MachineInstance<S> remove(String id) {
    MachineInstance<S> machine = machines.remove(id);
    if (machine != null) {
      memory.add(-machine.weight());
    }
    return machine;
  }

  /** Returns the ID of the next state machine to passivate, or null if none has to be. */
  @Nullable String excess() {
    int kept = host.now() - usedAt < IDLE_NANOS ? 1 : 0;
    boolean isOverLimit = size() > maxCount || (size() > kept && memory.isAboveShare());
return isOverLimit ? machines.keySet().iterator().next() : null;
  }

  /** Returns a copy of the cached IDs, least recently used first. */
  List<String> ids() {
    return List.copyOf(machines.keySet());
  }

  int size() {
    return machines.size();
  }

  /** Returns the immutable committed states, without counting as a use. */
  List<MachineState<S>> states() {
    return machines.values().stream().map(MachineInstance::tip).toList();
  }
}
