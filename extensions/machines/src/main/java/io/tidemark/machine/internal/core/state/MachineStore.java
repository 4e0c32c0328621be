package io.tidemark.machine.internal.core.state;

import static java.util.concurrent.TimeUnit.SECONDS;
import org.jspecify.annotations.Nullable;
import java.util.Iterator;
import static java.util.Objects.requireNonNull;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.memory.MemoryAccount;
import io.tidemark.internal.memory.MemoryCategory;
import io.tidemark.internal.record.Record;
import io.tidemark.internal.standby.ReplicatedStateContext;
import io.tidemark.internal.stream.CheckpointReader;
import io.tidemark.internal.stream.CheckpointWriter;
import io.tidemark.internal.stream.StreamHead;
import io.tidemark.internal.stream.StreamIndex;
import io.tidemark.machine.internal.core.model.MachineFailure;
import io.tidemark.machine.internal.core.model.MachineLogic;
import io.tidemark.machine.internal.core.model.MachineRecords;
import io.tidemark.machine.internal.core.model.MachineState;
import io.tidemark.machine.internal.core.model.Payload;
import io.tidemark.machine.internal.core.model.RequiredCapability;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * Holds the committed states of all state machines on one partition replica, and applies committed
 * records to them. They may not all fit into memory, so the least recently used are passivated: an
 * index keeps the offset of each one's last record, from which the state is reloaded on demand
 * (M12). The store also detects handlers that mutate a state, and states that differ from the
 * leader's.
 *
 * <p>Invariant: every state machine that has records is either in the cache or in the index of
 * passivated state machines.
 */
public final class MachineStore<S> implements MachineLoader.Receiver {
  private static final long UNREADABLE_NANOS = SECONDS.toNanos(5);

  /**
   * Limits the background comparisons of a state with the leader's snapshot, because each keeps a
   * whole snapshot in memory.
   */
  private static final int MAX_COMPARISONS = 2;

/** The size up to which a snapshot is compared on the partition's own thread. */
private static final int MAX_INLINE_COMPARISON_BYTES = 64 << 10;

  /** Timers and messages may create this many state machines even if the memory is full. */
  private static final int ASSURED_MACHINES = 1_000;

  /**
   * Timers and messages may exceed the memory limit by half when they create state machines. That
   * is more than pending messages may take, so their backlog can still drain.
   */
  private static final int OVERDRAFT_FRACTION = 2;

  public final EmptyStateHistory<S> empty;
  private final MachineLogic<S> logic;
  private final ReplicatedStateContext host;
  private final MachineProblems problems;
  private final MachineLoader loader;
  private final UncheckedMachines unchecked;
  private final StateMutationDetector<S> mutationDetector;

  private final MachineCache<S> cache;

  /**
   * The passivated state machines, each with its last offset and the approximate bytes that a load
   * reads.
   */
  private final StreamIndex index;

  private final MemoryAccount indexMemory;

  /** For each state machine whose records could not be read, when another load may be tried. */
  private final Map<String, Long> unreadable = new LinkedHashMap<>();

  private final Map<String, Set<Runnable>> watchers = new HashMap<>();
  private long lastDeletion = -1;
  private int comparisons;
  private long divergences;
  private boolean leads;

  /**
   * Whether a handler has mutated a state. From then on, every state is checked before use, because
   * it may share objects with the mutated one.
   */
  private boolean hasMutableStates;

  public MachineStore(
      MachineLogic<S> logic, ReplicatedStateContext host, MachineProblems problems, UUID salt) {
    this.logic = logic;
    this.host = host;
    this.empty = new EmptyStateHistory<>(logic);
    this.problems = problems;
    this.mutationDetector = new StateMutationDetector<>(logic);
    this.cache = new MachineCache<>(host, logic.settings().maxInMemory());
    this.index = new StreamIndex(salt);
    this.indexMemory = host.memory(MemoryCategory.INDEXES);
    this.loader = new MachineLoader(host, this::headOf, this);
    this.unchecked = new UncheckedMachines(loader, id -> headOf(id).offset() >= 0);
  }

  /** Returns the index entry of a passivated state machine. Its offset is negative if the state machine is not passivated. */
  private StreamHead headOf(String id) {
    return index.size() == 0 ? StreamHead.NONE : index.get(MachineRecords.key(id));
  }

  public void setLeading(boolean isLeading) {
    leads = isLeading;
  }

  /** Returns the committed state, or null if the state machine must be loaded first. */
  public @Nullable MachineState<S> find(String id) {
    MachineInstance<S> machine = findCached(id);
    if (machine != null) {
      return machine.tip();
    }
    return headOf(id).offset() < 0 ? empty.of(id) : null;
  }

  /** Returns a state machine from the cache, or null if it is not cached. If a handler has mutated its state, it is passivated instead, so that it is reloaded from the log. */
  private @Nullable MachineInstance<S> findCached(String id) {
    MachineInstance<S> machine = cache.get(id);
    if (machine != null && isSpoiled(machine.tip())) {
      evict(id);
      return null;
    }
    return machine;
  }

  /** Returns whether a handler has mutated this state in place. The state is checked only once some handler has been caught mutating a state. */
  public boolean isSpoiled(MachineState<S> tip) {
    return hasMutableStates && !tip.isIntact();
  }

  /** Runs the handlers of a command or query, and fails if they mutate the state (M14). */
  public <T> T handle(MachineState<S> tip, Payload call, Function<MachineState<S>, T> handlers) {
    if (tip.state() == null) {
      throw unavailable(tip.id());
    }
    MachineFailure refusal = tip.offset() < 0 ? empty.refusal() : null;
    if (refusal != null) {
      problems.note(tip.id(), refusal.getMessage());
      throw refusal;
    }
    if (mutationDetector.findsChange(tip, call, handlers)) {
      throw changedInPlace(tip);
    }
    T result;
    try {
      result = MachineFailure.guarded(() -> handlers.apply(tip));
    } catch (MachineFailure e) {
      requireIntact(tip);
      throw e.of(call, logic);
    }
    requireIntact(tip);
    return result;
  }

  /** Tests a state outside of a command, and fails if the test throws or mutates the state. */
  public boolean examine(MachineState<S> tip, Predicate<MachineState<S>> condition) {
    if (tip.state() == null) {
      throw unavailable(tip.id());
    }
    try {
      return MachineFailure.guarded(() -> condition.test(tip));
    } finally {
      requireIntact(tip);
    }
  }

  /**
   * Throws if there is no memory for the index entry that a new state machine will need when it is
   * passivated.
   */
  public void requireRoom(boolean isOfClient) {
    boolean fits;
if (isOfClient) { fits = indexMemory.hasRoom(index.growthFor(cache.size() + 1)); } else { fits = size() < ASSURED_MACHINES || indexMemory.hasRoom(-indexMemory.limit() / OVERDRAFT_FRACTION); }
    if (!fits) {
      throw new MachineFailure(ErrorCode.MEMORY_FULL, indexMemory.refusal());
    }
  }

  /** Fails the request if a handler has mutated the state in place. */
  public void requireIntact(MachineState<S> tip) {
    if (!tip.isIntact()) {
      hasMutableStates = true;
      throw changedInPlace(tip);
    }
  }

  /** Tells operators that a handler has mutated a state, and returns the failure for the request. */
  private MachineFailure changedInPlace(MachineState<S> tip) {
    String reason =
        "a handler has changed its state %s in place, which is undone. States must be immutable: return a new one, and make fields that only cache a value transient"
            .formatted(tip.requireState().getClass().getSimpleName());
    problems.note(tip.id(), reason);
    return new MachineFailure(ErrorCode.HANDLER_FAILED, reason);
  }

  /**
   * Starts to load a passivated state machine.
   *
   * @param then runs when {@link #find} can return the state; may be null
   * @return false, without doing anything, if too many callbacks are waiting or the state machine
   *     is not passivated
   */
  public boolean load(String id, @Nullable Runnable then) {
    if (loader.isFull() || headOf(id).offset() < 0) {
      return false;
    }
    loader.start(id, then);
    return true;
  }

  /** Runs the callbacks that were waiting for loads which the records just applied have made unnecessary. */
  public void afterApply() {
    loader.runReady();
  }

  /** Returns the failure for a cached state machine whose state could not be computed. */
  public MachineFailure unavailable(String id) {
    return new MachineFailure(
        ErrorCode.MACHINE_UNAVAILABLE,
        "its leader cannot serve it: " + requireCached(id).fault(), missingCapability(id), List.of()); }

/** Returns the capability that another replica needs to serve a cached state machine which is unavailable here. */
RequiredCapability missingCapability(String id) { return new RequiredCapability.State(id, requireCached(id).hasDiverged()); }

private MachineInstance<S> requireCached(String id) {
MachineInstance<S> machine = cache.get(id);
if (machine == null) { throw new IllegalStateException("a state machine must be cached while its fault is reported"); }
return machine;
}

  /** Stores a state that this replica computed as the leader, once its record is committed. A state without records deletes the state machine. */
  public void set(MachineState<S> tip) {
    String id = tip.id();
    MachineInstance<S> machine = cache.get(id);
    if (tip.offset() < 0) {
      delete(id);
    } else if (machine == null) {
      add(new MachineInstance<>(logic, empty, tip));
      loader.end(id);
    } else {
      machine.set(tip);
      problems.setFault(id, null);
      cache.changed(machine);
      trim();
    }
    changed(id);
  }

  /** Applies a committed event, snapshot or tombstone that was read from the log. For a passivated state machine, it updates the index and may start a load. */
  public void apply(Record record) {
    String id = MachineRecords.text(record.requireKey());
    MachineInstance<S> machine = findCached(id);
    if (record.value() == null) {
      delete(id);
    } else if (machine != null) { applyToCached(machine, record, /* isNew= */ false);
} else if (headOf(id).offset() < 0) { applyToCached(new MachineInstance<>(logic, empty, empty.of(id)), record, /* isNew= */ true);
    } else {
      MachineRecords.Part part = MachineRecords.partOf(record.headers());
      long before = part != null && part.kind() == MachineRecords.WHOLE ? 0 : headOf(id).number();
      index.put(record.requireKey(), new StreamHead(before + record.value().remaining(), record.offset()));
      if (!host.isCaughtUp() && part != null) {
        // Compaction removes the records before a snapshot, so a fault seen while catching up may
        // only be due to such a gap.
        problems.setFault(id, null);
      }
      unchecked.add(id);
      if (!loader.applied(id, record) && host.isCaughtUp() && loader.hasRoom()) {
        // Load the state machine now that it is active again, so that it is ready for a failover.
        loader.start(id, null);
      }
    }
    changed(id);
  }

  /** Applies a record to a state machine in memory. If the record completes a snapshot, the snapshot is compared with the local state, in the background if it is large. */
  private void applyToCached(MachineInstance<S> machine, Record record, boolean isNew) {
    boolean hadDiverged = machine.hasDiverged();
    MachineInstance.Snapshot<S> snapshot = machine.apply(record);
    if (!hadDiverged) {
      noteDivergence(machine);
    }
    if (isNew) {
      add(machine);
    } else {
      cache.changed(machine);
      trim();
    }
    problems.setFault(machine.tip().id(), machine.fault());
    if (snapshot != null && snapshot.chunks().size() == 1 && snapshot.bytes() <= MAX_INLINE_COMPARISON_BYTES) {
      compared(machine, record.offset(), differenceOf(snapshot));
    } else if (snapshot != null && comparisons < MAX_COMPARISONS) {
      comparisons++;
      long offset = record.offset();
      host.offload(
          () -> differenceOf(snapshot),
          difference -> {
            comparisons--;
            compared(machine, offset, difference);
          });
    }
  }

  private void noteDivergence(MachineInstance<S> machine) {
    if (machine.hasDiverged()) {
      divergences++;
      problems.note(machine.tip().id(), requireNonNull(machine.fault(), "divergence is a fault"));
    }
  }

  /**
   * Compares the leader's snapshot with this replica's state. Returns null if they match, and
   * otherwise a message for the operator. Any thread may call this.
   */
  private @Nullable String differenceOf(MachineInstance.Snapshot<S> snapshot) {
    try {
      S localState = snapshot.own().requireState();
boolean matches = MachineFailure.guarded(() -> logic.matches(localState, snapshot.payload()));
return matches
          ? null
          : "check that its event handlers are deterministic, and its state immutable";
    } catch (MachineFailure e) {
      return e.getMessage();
    }
  }

  /** Reports a difference between the local state and the leader's snapshot at the offset, if there was one. A follower then reloads the state from that snapshot. */
  private void compared(MachineInstance<S> machine, long offset, @Nullable String difference) {
    String id = machine.tip().id();
    if (difference != null) {
      divergences++;
      problems.note(
          id,
          "its state differed from the leader's snapshot at offset %s, and is loaded again: %s"
              .formatted(offset, difference));
      if (!leads && cache.get(id) == machine) {
        evict(id);
        loader.start(id, null);
      }
    }
  }

  private void add(MachineInstance<S> machine) {
    String id = machine.tip().id();
    if (index.size() > 0) {
      index.remove(MachineRecords.key(id));
    }
    cache.put(id, machine);
    problems.setFault(id, machine.fault());
    trim();
  }

  /** Passivates a state machine whose replay threw, so that its next use tries again. */
  void evictIfThrown(String id) {
    MachineInstance<S> machine = cache.get(id);
    if (machine != null && machine.hasThrown()) {
      evict(id);
    }
  }

  /** Passivates the least recently used state machines until the cache is within its limits. */
  private void trim() {
    for (String id = cache.excess(); id != null; id = cache.excess()) {
      evict(id);
    }
  }

  /** Passivates a state machine by moving it from the cache to the index. */
  private void evict(String id) {
    MachineInstance<S> machine = requireNonNull(cache.remove(id), "only cached state machines are evicted");
addTo(index, machine.tip());
    indexMemory.set(index.bytes());
    problems.evicted(id);
  }

  private static void addTo(StreamIndex index, MachineState<?> tip) {
    index.put(MachineRecords.key(tip.id()), new StreamHead(tip.storedBytes(), tip.offset()));
  }

  private void delete(String id) {
    lastDeletion = host.applied() - 1;
    if (cache.remove(id) == null) {
      index.remove(MachineRecords.key(id));
    }
    problems.setFault(id, null);
    loader.end(id);
  }

  @Override
  public void loaded(String id, Collection<Record> records) {
    MachineInstance<S> machine = new MachineInstance<>(logic, empty, empty.of(id));
    records.forEach(machine::apply);
    if (!problems.hasFault(id)) {
      noteDivergence(machine);
    }
    add(machine);
  }

  /** Marks a state machine whose records cannot be read as unavailable, until the load may be tried again. */
  @Override
  public void failed(String id, ErrorCode error) {
    MachineInstance<S> machine =
        new MachineInstance<>(
            logic, empty, MachineState.unavailable(id, headOf(id).offset(), logic.converters()));
    machine.fail("its records cannot be read from the log: " + error);
    add(machine);
    unreadable.put(id, host.now() + UNREADABLE_NANOS);
  }

  /** Returns the offset of the state machine's last committed record, or −1 if it has none. */
  public long lastOffset(String id) {
    MachineState<S> tip = find(id);
    return tip == null ? headOf(id).offset() : tip.offset();
  }

  /** Runs a callback when the state machine next changes, or at once if it may have changed at or after the offset. Returns an action that cancels the watch. */
  public Runnable watch(String id, long offset, Runnable changed) {
    long last = lastOffset(id);
    if ((last < 0 ? lastDeletion : last) >= offset) {
      changed.run();
      return () -> {};
    }
    Set<Runnable> all = watchers.computeIfAbsent(id, it -> new LinkedHashSet<>());
    all.add(changed);
    return () -> {
      all.remove(changed);
      watchers.computeIfPresent(id, (it, left) -> left.isEmpty() ? null : left);
    };
  }

  private void changed(String id) {
    Set<Runnable> all = watchers.isEmpty() ? null : watchers.remove(id);
    if (all != null) {
      List.copyOf(all).forEach(Runnable::run);
    }
  }

  /** Shrinks the cache, retries failed loads, and continues to check after a restart that this release can read the state machines. */
  public void timePassed() {
    // Shrink the cache even without new records, because other partitions may need the memory.
    trim();
    indexMemory.set(index.bytes());
    loader.timePassed();
    if (host.isCaughtUp()) {
      unchecked.loadMore();
    }
    Iterator<Map.Entry<String, Long>> retries = unreadable.entrySet().iterator();
while (retries.hasNext()) {
Map.Entry<String, Long> retry = retries.next();
if (retry.getValue() <= host.now()) {
String id = retry.getKey();
retries.remove();
// Passivate the placeholder, so that the next use reads the log again.
MachineInstance<S> machine = cache.get(id);
if (machine != null && machine.fault() != null) {
          evict(id);
        }
      }
    }
  }

  /** Returns the number of state machines, including the passivated ones. */
  public long size() {
    return (long) cache.size() + index.size();
  }

  public List<String> idsInMemory() {
    return cache.ids();
  }

  public int inMemory() {
    return cache.size();
  }

  /** Returns how often a state that this replica computed has differed from the leader's. */
  public long divergences() {
    return divergences;
  }

  /** Returns whether this restarted replica must still load some state machines to find out whether its release can read them. */
  public boolean hasUnchecked() {
    return !unchecked.isEmpty();
  }

  /** Saves all state machines as passivated, so that a checkpoint contains none of their states. */
  public void writeCheckpoint(CheckpointWriter out) {
    StreamIndex all = out.addIndex(index);
    List<MachineState<S>> cached = cache.states();
    out.defer(() -> cached.forEach(it -> addTo(all, it)));
    out.fields.number(lastDeletion);
    empty.writeCheckpoint(out);
    unchecked.writeCheckpoint(out, problems.idsWithFaults());
  }

  public void readCheckpoint(CheckpointReader in) {
    in.readIndex(index);
    indexMemory.set(index.bytes());
    lastDeletion = in.fields.number();
    empty.readCheckpoint(in);
    unchecked.readCheckpoint(in);
  }
}
