package io.tidemark.machines.internal.core.state;

import static java.util.Objects.requireNonNull;
import static java.util.concurrent.TimeUnit.SECONDS;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.memory.MemoryAccount;
import io.tidemark.internal.memory.MemoryCategory;
import io.tidemark.internal.record.Record;
import io.tidemark.internal.standby.NodeStart;
import io.tidemark.internal.standby.ReleaseCheckStatus;
import io.tidemark.internal.standby.ReplicatedStateContext;
import io.tidemark.internal.stream.CheckpointReader;
import io.tidemark.internal.stream.CheckpointWriter;
import io.tidemark.internal.stream.StreamHead;
import io.tidemark.internal.stream.StreamIndex;
import io.tidemark.machines.internal.core.model.MachineFailure;
import io.tidemark.machines.internal.core.model.MachineLogic;
import io.tidemark.machines.internal.core.model.MachineRecords;
import io.tidemark.machines.internal.core.model.MachineState;
import io.tidemark.machines.internal.core.model.Payload;
import io.tidemark.machines.internal.core.model.RequiredCapability;
import java.nio.ByteBuffer;
import java.util.Collection;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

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
  private static final long LOAD_RETRY_BACKOFF_NANOS = SECONDS.toNanos(5);

  /**
   * Limits the background comparisons of a state with the leader's snapshot, because each keeps a
   * whole snapshot in memory. Further comparisons run on the partition's own thread.
   */
  private static final int MAX_COMPARISONS = 2;

  /** The size up to which a snapshot is compared on the partition's own thread. */
  private static final int MAX_INLINE_COMPARISON_BYTES = 64 << 10;

  /** Timers may create this many state machines even if the memory is full. */
  private static final int GUARANTEED_MACHINES = 1_000;

  /**
   * Timers may exceed the memory limit by half when they create state machines, because a timer
   * frees its own memory only by firing.
   */
  private static final int OVERCOMMIT_DIVISOR = 2;

  public final EmptyStateHistory<S> empty;
  private final MachineLogic<S> logic;
  private final ReplicatedStateContext context;
  private final MachineProblems problems;
  private final MachineLoader loader;
  private final UncheckedMachines unchecked;
  private final ReleaseCheck<S> releaseCheck;
  private final StateMutationDetector<S> mutationDetector;

  private final MachineCache<S> cache;

  /**
   * The passivated state machines, each with its last offset and the approximate bytes that a load
   * reads.
   */
  private final StreamIndex index;

  private final MemoryAccount indexMemory;

  /** For each state machine whose records could not be read, when another load may be tried. */
  private final Map<String, Long> loadRetryAtNanos = new LinkedHashMap<>();

  private final Map<String, Set<Runnable>> watchers = new HashMap<>();
  private long lastDeletionOffset = -1;
  private int runningComparisons;
  private long divergences;
  private boolean isLeader;

  /**
   * Whether a handler has mutated a state. From then on, every state is checked before use, because
   * it may share objects with the mutated one.
   */
  private boolean hasMutableStates;

  public MachineStore(
      MachineLogic<S> logic,
      ReplicatedStateContext context,
      MachineProblems problems,
      UUID salt,
      NodeStart nodeStart) {
    this.logic = logic;
    this.context = context;
    this.empty = new EmptyStateHistory<>(logic);
    this.problems = problems;
    this.mutationDetector = new StateMutationDetector<>(logic);
    this.cache = new MachineCache<>(context, logic.settings().maxInMemory());
    this.index = new StreamIndex(salt);
    this.indexMemory = context.openMemoryAccount(MemoryCategory.INDEXES);
    this.loader = new MachineLoader(context, this::headOf, this);
    this.unchecked = new UncheckedMachines(loader, machineId -> headOf(machineId).offset() >= 0);
    this.releaseCheck =
        new ReleaseCheck<>(logic, context, empty, problems, nodeStart, this::reload);
  }

  /**
   * Returns the index entry of a passivated state machine. Its offset is negative if the state
   * machine is not passivated.
   */
  private StreamHead headOf(String machineId) {
    return index.size() == 0 ? StreamHead.NONE : index.get(MachineRecords.key(machineId));
  }

  public void setLeading(boolean isLeading) {
    isLeader = isLeading;
  }

  /** Returns the committed state, or null if the state machine must be loaded first. */
  public @Nullable MachineState<S> find(String machineId) {
    MachineInstance<S> instance = findCached(machineId);
    if (instance == null) {
      return headOf(machineId).offset() < 0 ? empty.stateOf(machineId) : null;
    }
    String refusal = releaseCheck.findRefusal(instance);
    if (refusal != null) {
      instance.markDiverged(refusal);
      problems.setFault(machineId, instance.fault());
    }
    return instance.currentState();
  }

  /**
   * Returns a state machine from the cache, or null if it is not cached. If a handler has mutated
   * its state, it is passivated instead, so that it is reloaded from the log.
   */
  private @Nullable MachineInstance<S> findCached(String machineId) {
    MachineInstance<S> instance = cache.get(machineId);
    if (instance != null && isMutated(instance.currentState())) {
      evict(machineId);
      return null;
    }
    return instance;
  }

  /**
   * Returns whether a handler has mutated this state in place. The state is checked only once some
   * handler has been caught mutating a state.
   */
  public boolean isMutated(MachineState<S> machine) {
    return hasMutableStates && !machine.isUnmodified();
  }

  /** Runs the handlers of a command or query, and fails if they mutate the state (M14). */
  public <T> T runHandlers(
      MachineState<S> machine, Payload request, Function<MachineState<S>, T> handlers) {
    if (machine.state() == null) {
      throw unavailableFailure(machine.id());
    }
    MachineFailure rejection = machine.offset() < 0 ? empty.findRejection() : null;
    if (rejection != null) {
      problems.addNote(machine.id(), rejection.getMessage());
      throw rejection;
    }
    if (mutationDetector.detectsMutation(machine, request, handlers)) {
      throw reportMutation(machine);
    }
    T result;
    try {
      result = MachineFailure.runGuarded(() -> handlers.apply(machine));
    } catch (MachineFailure e) {
      requireUnmodified(machine);
      throw e.withCapabilityIfUnreadable(request, logic);
    }
    requireUnmodified(machine);
    return result;
  }

  /** Tests a state outside of a command, and fails if the test throws or mutates the state. */
  public boolean testState(MachineState<S> machine, Predicate<MachineState<S>> condition) {
    if (machine.state() == null) {
      throw unavailableFailure(machine.id());
    }
    try {
      return MachineFailure.runGuarded(() -> condition.test(machine));
    } finally {
      requireUnmodified(machine);
    }
  }

  /**
   * Throws if there is no memory for the index entry that a new state machine will need when it is
   * passivated.
   */
  public void requireIndexMemory(boolean isFromClient) {
    boolean fits;
    if (isFromClient) {
      fits = indexMemory.hasRoom(index.growthBytesFor(cache.size() + 1));
    } else {
      fits =
          size() < GUARANTEED_MACHINES
              || indexMemory.hasRoom(-indexMemory.limit() / OVERCOMMIT_DIVISOR);
    }
    if (!fits) {
      throw new MachineFailure(ErrorCode.MEMORY_FULL, indexMemory.rejectionMessage());
    }
  }

  /** Fails the request if a handler has mutated the state in place. */
  public void requireUnmodified(MachineState<S> machine) {
    if (!machine.isUnmodified()) {
      hasMutableStates = true;
      throw reportMutation(machine);
    }
  }

  /**
   * Tells operators that a handler has mutated a state, and returns the failure for the request.
   */
  private MachineFailure reportMutation(MachineState<S> machine) {
    String reason =
        "a handler has changed its state %s in place, which is undone. States must be immutable: return a new one, and make fields that only cache a value transient"
            .formatted(machine.requireState().getClass().getSimpleName());
    problems.addNote(machine.id(), reason);
    return new MachineFailure(ErrorCode.HANDLER_FAILED, reason);
  }

  /**
   * Starts to load a passivated state machine.
   *
   * @param callback runs when {@link #find} can return the state; may be null
   * @return false, without doing anything, if too many callbacks are waiting or the state machine
   *     is not passivated
   */
  public boolean load(String machineId, @Nullable Runnable callback) {
    if (loader.hasTooManyCallbacks() || headOf(machineId).offset() < 0) {
      return false;
    }
    loader.start(machineId, callback);
    return true;
  }

  /**
   * Runs the callbacks that were waiting for loads which the records just applied have made
   * unnecessary.
   */
  public void afterApply() {
    loader.runReadyCallbacks();
  }

  /** Returns the failure for a cached state machine whose state could not be computed. */
  public MachineFailure unavailableFailure(String machineId) {
    return new MachineFailure(
        ErrorCode.MACHINE_UNAVAILABLE,
        "its leader cannot serve it: " + requireCached(machineId).fault(),
        missingCapability(machineId),
        List.of());
  }

  /**
   * Returns the capability that another replica needs to serve a cached state machine which is
   * unavailable here.
   */
  RequiredCapability missingCapability(String machineId) {
    return new RequiredCapability.ComputeState(machineId, requireCached(machineId).hasDiverged());
  }

  private MachineInstance<S> requireCached(String machineId) {
    MachineInstance<S> instance = cache.get(machineId);
    if (instance == null) {
      throw new IllegalStateException("a state machine must be cached while its fault is reported");
    }
    return instance;
  }

  /**
   * Stores a state that this replica computed as the leader, once its record is committed. A state
   * without records deletes the state machine.
   */
  public void setCommitted(MachineState<S> machine) {
    String machineId = machine.id();
    MachineInstance<S> instance = cache.get(machineId);
    if (machine.offset() < 0) {
      delete(machineId);
    } else if (instance == null) {
      addToCache(new MachineInstance<>(logic, empty, machine));
      loader.completeLoad(machineId);
    } else {
      instance.setState(machine);
      problems.setFault(machineId, null);
      cache.updateHeapSize(instance);
      evictExcess();
    }
    notifyWatchers(machineId);
  }

  /**
   * Applies a committed event, snapshot or tombstone that was read from the log. For a passivated
   * state machine, it updates the index and may start a load.
   */
  public void apply(Record record) {
    String machineId = MachineRecords.decodeUtf8(record.requireKey());
    MachineInstance<S> instance = findCached(machineId);
    releaseCheck.handleApplied(record);
    if (record.value() == null) {
      delete(machineId);
    } else if (instance != null) {
      applyToCached(instance, record, /* isNew= */ false);
    } else if (headOf(machineId).offset() < 0) {
      applyToCached(
          new MachineInstance<>(logic, empty, empty.stateOf(machineId)), record, /* isNew= */ true);
    } else {
      MachineRecords.SnapshotPart part = MachineRecords.snapshotPartOf(record.headers());
      long earlierBytes =
          part != null && part.kind() == MachineRecords.SNAPSHOT_WHOLE
              ? 0
              : headOf(machineId).sequenceNr();
      index.put(
          record.requireKey(),
          new StreamHead(earlierBytes + record.value().remaining(), record.offset()));
      if (!context.isCaughtUp() && part != null) {
        // Compaction removes the records before a snapshot, so a fault seen while catching up may
        // only be due to such a gap.
        problems.setFault(machineId, null);
      }
      unchecked.add(machineId);
      if (!loader.addCommittedRecord(machineId, record)
          && context.isCaughtUp()
          && loader.hasFreeSlot()) {
        // Load the state machine now that it is active again, so that it is ready for a failover.
        loader.start(machineId, null);
      }
    }
    notifyWatchers(machineId);
  }

  /**
   * Applies a record to a state machine in memory. If the record completes a snapshot, the snapshot
   * is compared with the local state, in the background if it is large.
   */
  private void applyToCached(MachineInstance<S> instance, Record record, boolean isNew) {
    boolean hadDiverged = instance.hasDiverged();
    MachineInstance.Snapshot<S> snapshot = instance.apply(record);
    releaseCheck.handleReplayed(instance);
    if (!hadDiverged) {
      reportIfDiverged(instance);
    }
    if (isNew) {
      addToCache(instance);
    } else {
      cache.updateHeapSize(instance);
      evictExcess();
    }
    problems.setFault(instance.currentState().id(), instance.fault());
    if (snapshot == null) {
      return;
    }
    boolean isSmall =
        snapshot.chunks().size() == 1 && snapshot.bytes() <= MAX_INLINE_COMPARISON_BYTES;
    if (isSmall || runningComparisons == MAX_COMPARISONS) {
      handleComparisonResult(instance, record.offset(), findDifference(snapshot));
    } else {
      runningComparisons++;
      long offset = record.offset();
      context.offload(
          () -> findDifference(snapshot),
          difference -> {
            runningComparisons--;
            handleComparisonResult(instance, offset, difference);
          });
    }
  }

  private void reportIfDiverged(MachineInstance<S> instance) {
    if (instance.hasDiverged()) {
      divergences++;
      releaseCheck.handleDiverged(instance.currentState().id());
      problems.addNote(
          instance.currentState().id(), requireNonNull(instance.fault(), "divergence is a fault"));
    }
  }

  /**
   * Compares the leader's snapshot with this replica's state. Returns null if they match, and
   * otherwise a message for the operator. Any thread may call this.
   */
  private @Nullable String findDifference(MachineInstance.Snapshot<S> snapshot) {
    try {
      S localState = snapshot.localState().requireState();
      boolean matches =
          MachineFailure.runGuarded(() -> logic.matchesSnapshot(localState, snapshot.payload()));
      return matches
          ? null
          : "check that its event handlers are deterministic and the same on all nodes, and its state immutable";
    } catch (MachineFailure e) {
      return e.getMessage();
    }
  }

  /**
   * Reports a difference between the local state and the leader's snapshot at the offset, if there
   * was one. A follower then reloads the state from that snapshot.
   */
  private void handleComparisonResult(
      MachineInstance<S> instance, long offset, @Nullable String difference) {
    String machineId = instance.currentState().id();
    if (difference != null) {
      divergences++;
      problems.addNote(
          machineId,
          "its state differed from the leader's snapshot at offset %s, and is loaded again: %s"
              .formatted(offset, difference));
      if (!isLeader && cache.get(machineId) == instance) {
        reload(machineId);
      }
    }
  }

  /** Computes a cached state machine's state from the log again. */
  private void reload(String machineId) {
    if (cache.get(machineId) != null) {
      evict(machineId);
      loader.start(machineId, null);
    }
  }

  private void addToCache(MachineInstance<S> instance) {
    String machineId = instance.currentState().id();
    if (index.size() > 0) {
      index.remove(MachineRecords.key(machineId));
    }
    cache.put(machineId, instance);
    problems.setFault(machineId, instance.fault());
    evictExcess();
  }

  /** Passivates a state machine whose replay threw, so that its next use tries again. */
  void evictIfThrown(String machineId) {
    MachineInstance<S> instance = cache.get(machineId);
    if (instance != null && instance.hasThrown()) {
      evict(machineId);
    }
  }

  /** Passivates the least recently used state machines until the cache is within its limits. */
  private void evictExcess() {
    for (String machineId = cache.nextToEvict();
        machineId != null;
        machineId = cache.nextToEvict()) {
      evict(machineId);
    }
  }

  /** Passivates a state machine by moving it from the cache to the index. */
  private void evict(String machineId) {
    MachineInstance<S> instance =
        requireNonNull(cache.remove(machineId), "only cached state machines are evicted");
    addToIndex(index, instance.currentState());
    indexMemory.set(index.bytes());
    problems.handleEvicted(machineId);
  }

  private static void addToIndex(StreamIndex index, MachineState<?> machine) {
    index.put(
        MachineRecords.key(machine.id()), new StreamHead(machine.storedBytes(), machine.offset()));
  }

  private void delete(String machineId) {
    lastDeletionOffset = context.appliedOffset() - 1;
    if (cache.remove(machineId) == null) {
      index.remove(MachineRecords.key(machineId));
    }
    problems.setFault(machineId, null);
    loader.completeLoad(machineId);
  }

  @Override
  public void handleLoaded(String machineId, Collection<Record> records) {
    MachineInstance<S> instance = new MachineInstance<>(logic, empty, empty.stateOf(machineId));
    for (Record record : records) {
      instance.apply(record);
      String difference = releaseCheck.findDifferenceAt(machineId, record.offset());
      if (difference != null) {
        instance.markDiverged(difference);
      }
    }
    releaseCheck.handleReplayed(instance);
    if (!problems.hasFault(machineId)) {
      reportIfDiverged(instance);
    }
    addToCache(instance);
  }

  /**
   * Marks a state machine whose records cannot be read as unavailable, until the load may be tried
   * again.
   */
  @Override
  public void handleLoadFailed(String machineId, ErrorCode error) {
    MachineInstance<S> instance =
        new MachineInstance<>(
            logic,
            empty,
            MachineState.unavailable(machineId, headOf(machineId).offset(), logic.converters()));
    instance.markUnavailable("its records cannot be read from the log: " + error);
    addToCache(instance);
    loadRetryAtNanos.put(machineId, context.nowNanos() + LOAD_RETRY_BACKOFF_NANOS);
  }

  /** Returns the offset of the state machine's last committed record, or −1 if it has none. */
  public long lastOffset(String machineId) {
    MachineState<S> machine = find(machineId);
    return machine == null ? headOf(machineId).offset() : machine.offset();
  }

  /**
   * Runs a callback when the state machine next changes, or at once if it may have changed at or
   * after the offset. Returns an action that cancels the watch.
   */
  public Runnable watch(String machineId, long offset, Runnable onChange) {
    long lastOffset = lastOffset(machineId);
    if ((lastOffset < 0 ? lastDeletionOffset : lastOffset) >= offset) {
      onChange.run();
      return () -> {};
    }
    Set<Runnable> callbacks = watchers.computeIfAbsent(machineId, it -> new LinkedHashSet<>());
    callbacks.add(onChange);
    return () -> {
      callbacks.remove(onChange);
      watchers.computeIfPresent(
          machineId, (it, remaining) -> remaining.isEmpty() ? null : remaining);
    };
  }

  private void notifyWatchers(String machineId) {
    Set<Runnable> callbacks = watchers.isEmpty() ? null : watchers.remove(machineId);
    if (callbacks != null) {
      List.copyOf(callbacks).forEach(Runnable::run);
    }
  }

  /**
   * Shrinks the cache, retries failed loads, and continues to check after a restart that this
   * release can read the state machines.
   */
  public void handleTimePassed() {
    // Shrink the cache even without new records, because other partitions may need the memory.
    evictExcess();
    indexMemory.set(index.bytes());
    loader.handleTimePassed();
    if (context.isCaughtUp()) {
      unchecked.loadMore();
    }
    releaseCheck.handleTimePassed(!unchecked.isEmpty());
    Iterator<Map.Entry<String, Long>> retries = loadRetryAtNanos.entrySet().iterator();
    while (retries.hasNext()) {
      Map.Entry<String, Long> retry = retries.next();
      if (retry.getValue() <= context.nowNanos()) {
        String machineId = retry.getKey();
        retries.remove();
        // Passivate the placeholder, so that the next use reads the log again.
        MachineInstance<S> instance = cache.get(machineId);
        if (instance != null && instance.fault() != null) {
          evict(machineId);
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

  public int inMemoryCount() {
    return cache.size();
  }

  /** Returns how often a state that this replica computed has differed from the leader's. */
  public long divergences() {
    return divergences;
  }

  public ReleaseCheckStatus releaseCheckStatus() {
    return releaseCheck.status();
  }

  /**
   * Returns the version that this replica counts as running, which a failed release check keeps at
   * 1.
   */
  public int acceptedVersion() {
    return releaseCheck.mayReportVersion() ? logic.settings().version() : 1;
  }

  /** Returns whether the release check has passed without a current sample of states. */
  public boolean hasStartedWithoutSample() {
    return releaseCheck.hasPassedWithoutSample();
  }

  /** Estimates the heap that the states in a checkpoint's sample take. */
  public long sampleBytes() {
    return Math.min(cache.heapBytes(), StateSample.MAX_BYTES);
  }

  /** Hands the states that the previous process has sampled to the release check. */
  public void readStateSample(ByteBuffer bytes) {
    StateSample sample = StateSample.read(bytes);
    releaseCheck.setSample(sample);
    // Only cached states are sampled, so the next sample would otherwise lack these if they idle.
    sample.entries().forEach(it -> unchecked.add(it.machineId()));
  }

  public void handleCheckpointDiscarded() {
    releaseCheck.handleSampleDiscarded();
  }

  /** Saves all state machines as passivated, and a sample of their states for the next release. */
  public void writeCheckpoint(CheckpointWriter out) {
    StreamIndex savedIndex = out.addIndex(index);
    List<MachineState<S>> cached = cache.states();
    out.defer(() -> cached.forEach(it -> addToIndex(savedIndex, it)));
    out.defer(() -> StateSample.of(cached, logic).write(out.sample));
    out.fields.writeVarlong(lastDeletionOffset);
    empty.writeCheckpoint(out);
    UncheckedMachines.writeCheckpoint(out, problems.idsWithFaults());
  }

  public void readCheckpoint(CheckpointReader in) {
    in.readIndex(index);
    indexMemory.set(index.bytes());
    lastDeletionOffset = in.fields.readVarlong();
    empty.readCheckpoint(in);
    unchecked.readCheckpoint(in);
  }
}
