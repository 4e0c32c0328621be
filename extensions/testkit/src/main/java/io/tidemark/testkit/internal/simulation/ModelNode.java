package io.tidemark.testkit.internal.simulation;

import static io.tidemark.internal.time.Deadlines.NEVER;
import static java.util.concurrent.TimeUnit.MILLISECONDS;

import io.tidemark.internal.clock.AgreedTime;
import io.tidemark.internal.coordinator.CoordinatorRuntimeEffect;
import io.tidemark.internal.memory.MemoryBudget;
import io.tidemark.internal.protocol.Response;
import io.tidemark.internal.protocol.replica.FetchRequest;
import io.tidemark.internal.protocol.replica.ProduceRequest;
import io.tidemark.internal.protocol.replica.ReadStreamRequest;
import io.tidemark.internal.protocol.replica.ReadStreamResponse;
import io.tidemark.internal.protocol.replica.ReplicaRequest;
import io.tidemark.internal.protocol.replica.SessionRequest;
import io.tidemark.internal.standby.ReplicatedStateContext;
import io.tidemark.internal.standby.Standby;
import io.tidemark.internal.standby.StandbyStatus;
import io.tidemark.internal.standby.checkpoint.CheckpointScheduler;
import io.tidemark.machines.internal.core.MachineHost;
import io.tidemark.machines.internal.core.model.MachineLogic;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * One node in the test kit's simulation of a state machine partition. It runs the production
 * runtime, in which {@link Standby} reads the log's committed records and {@link MachineHost}
 * executes the state machines.
 *
 * <p>This class takes the place of the actor that hosts this runtime on a real node, and performs
 * the runtime's I/O against an in-memory {@link ModelLog} and a simulated network. A simulated
 * crash discards the runtime but keeps the log.
 */
final class ModelNode {
  /** The wall clock at the start of each run: the first day of 2030. */
  static final long START_MS = Instant.parse("2030-01-01T00:00:00Z").toEpochMilli();

  private static final int MAX_CLOCK_SKEW_MS = 200;
  private static final int MIN_TICK_MS = 50;

  /**
   * Caps the tick interval. An idle standby asks for long intervals, and this simulation does not
   * bring the next tick forward when new work arrives.
   */
  private static final int MAX_TICK_MS = 250;

  /** The simulated network, through which a node appends records and reaches other nodes. */
  interface Network {
    void produce(ProduceRequest request, Consumer<? super Response> onResponse);

    /** Sends a request to another node. The request or its response may be lost. */
    void sendRequest(
        ModelNode sender, int receiverId, ReplicaRequest<?> request, Consumer<Response> onResponse);
  }

  final int id;
  final ModelLog log = new ModelLog();

  /** Whether a network partition isolates this node from the others. Clients can still reach it. */
  private boolean isIsolated;

  /**
   * The status that the standby last reported, or null if it has reported none since the node
   * started or crashed.
   */
  private @Nullable StandbyStatus status;

  /**
   * The state machine runtime that was loaded most recently, or null if there has been none. It
   * remains readable after a crash.
   */
  private @Nullable MachineHost<?> machineHost;

  /**
   * The context of {@link #machineHost}, or null if no runtime has been loaded since the node
   * started or crashed.
   */
  private @Nullable ReplicatedStateContext context;

  private final ModelPartition partition;
  private final VirtualTime time;
  private final Network network;
  private final Supplier<MachineLogic<?>> logic;
  private final long clockSkewMs;
  private final List<Runnable> waitingFetches = new ArrayList<>();

  /** The running standby, or null while the node is down. */
  private @Nullable Standby runningStandby;

  private int responsesInFlight;
  private long deadlineNanos;

  ModelNode(int id, ModelPartition partition, Network network, Supplier<MachineLogic<?>> logic) {
    this.id = id;
    this.partition = partition;
    this.time = partition.topics.time;
    this.network = network;
    this.logic = logic;
    this.clockSkewMs = time.isFaultFree ? 0 : time.random.nextInt(MAX_CLOCK_SKEW_MS);
  }

  /**
   * Returns the status that the standby last reported, or null if it has reported none since its
   * start.
   */
  @Nullable StandbyStatus status() {
    return status;
  }

  /**
   * Returns the state machine runtime that was loaded most recently, even if the node has crashed
   * since.
   */
  MachineHost<?> machineHost() {
    if (machineHost == null) {
      throw new IllegalStateException("node " + id + " has never loaded the state machines");
    }
    return machineHost;
  }

  /** Returns whether the node is up and has created its state machine runtime. */
  boolean hasRuntime() {
    return context != null;
  }

  /**
   * Returns whether this node knows that all replicas have run at least the given schema version.
   */
  boolean hasReachedVersion(int version) {
    return context != null && context.committedVersion() >= version;
  }

  void isolate() {
    isIsolated = true;
  }

  void reconnect() {
    isIsolated = false;
  }

  boolean isHealthy() {
    return runningStandby != null && !isIsolated;
  }

  boolean isUp() {
    return runningStandby != null;
  }

  boolean isLoaded() {
    return isHealthy() && status != null && status.loaded();
  }

  void start() {
    runningStandby =
        new Standby(
            new Standby.Setup(
                id,
                partition.id,
                this::createMachineHost,
                it -> status = it,
                SessionRequest.SESSION_TIMEOUT_NANOS,
                /* diskFullReason= */ () -> null,
                MemoryBudget.unlimited(),
                CheckpointScheduler.Setup.NONE),
            0);
    tick(runningStandby);
  }

  private MachineHost<?> createMachineHost(ReplicatedStateContext newContext) {
    context = newContext;
    machineHost = new MachineHost<>(logic.get(), context, new UUID(id, id));
    return machineHost;
  }

  /**
   * Returns whether this node is the leader, has applied all its writes, and has no pending
   * response or standby deadline.
   */
  boolean isIdleLeader() {
    return runningStandby != null
        && !isIsolated
        && responsesInFlight == 0
        && context != null
        && partition.isIdleAt(context.appliedOffset())
        && runningStandby.nextDeadline() == NEVER
        && context.image().requirePartition(partition.id).equals(partition.state())
        && machineHost().msToNextTimer() >= 0;
  }

  void tickNow() {
    handleInput(runningStandby, Standby::handleTimePassed);
  }

  void crash() {
    context = null;
    runningStandby = null;
    status = null;
    waitingFetches.clear();
  }

  /** Lets the standby handle its timeouts periodically, until the node crashes. */
  private void tick(Standby standby) {
    if (runningStandby == standby) {
      handleInput(standby, Standby::handleTimePassed);
      // Shorter ticks would only speed up a failover, and would take most of the test's time.
      time.schedule(
          MILLISECONDS.toNanos(Math.max(MIN_TICK_MS, Math.min(MAX_TICK_MS, standby.tickMs()))),
          () -> tick(standby));
    }
  }

  /** Copies the newly committed batches, unless the node is down or isolated. */
  void replicateCommitted() {
    if (isHealthy()) {
      log.appendMissing(partition.committedBatches);
      List<Runnable> fetches = List.copyOf(waitingFetches);
      waitingFetches.clear();
      fetches.forEach(Runnable::run);
    }
  }

  /**
   * Passes the current metadata to the standby and copies the newly committed batches, unless the
   * node is down or isolated.
   */
  void refreshMetadata() {
    if (isHealthy()) {
      handleInput(runningStandby, it -> it.handleMetadataChange(partition.topics.image()));
      replicateCommitted();
    }
  }

  void handleRequest(SessionRequest request, Consumer<Response> onResponse) {
    handleInput(runningStandby, it -> it.handleRequest(request, onResponse));
  }

  /**
   * Passes an input to the standby, and performs the resulting effects. An input for a standby that
   * has since crashed is dropped.
   */
  private void handleInput(
      @Nullable Standby standby, Function<Standby, List<CoordinatorRuntimeEffect>> input) {
    if (standby != null && standby == runningStandby) {
      input
          .apply(
              standby.atTime(
                  time.nowNanos(), AgreedTime.exactly(START_MS + clockSkewMs + time.nowMs())))
          .forEach(effect -> executeEffect(standby, effect));
      long nextDeadlineNanos = standby.nextDeadline();
      if (nextDeadlineNanos != deadlineNanos && nextDeadlineNanos != NEVER) {
        time.schedule(
            Math.max(1, nextDeadlineNanos - time.nowNanos()),
            () -> handleInput(standby, Standby::handleDeadline));
      }
      deadlineNanos = nextDeadlineNanos;
    }
  }

  private void executeEffect(Standby standby, CoordinatorRuntimeEffect effect) {
    if (effect instanceof CoordinatorRuntimeEffect.Send send) {
      send(send, responseCallback(standby, send.requestId()));
    } else if (effect instanceof CoordinatorRuntimeEffect.Yield next) {
      responseCallback(standby, next.requestId()).accept(next.response());
    } else if (effect instanceof CoordinatorRuntimeEffect.Offload offload) {
      responseCallback(standby, offload.requestId()).accept(offload.work().get());
    } else if (effect instanceof CoordinatorRuntimeEffect.LimitCompaction limit) {
      log.limitCompaction(limit.offset());
    } else if (effect instanceof CoordinatorRuntimeEffect.Fault fault) {
      throw fault.cause();
    } else if (effect instanceof CoordinatorRuntimeEffect.Report report) {
      time.trace(report::message);
    } else {
      throw new IllegalArgumentException("the model has no answer to " + effect);
    }
  }

  /**
   * Returns a callback that delivers the response for this request to the standby after a short
   * delay.
   */
  private Consumer<Response> responseCallback(Standby standby, long requestId) {
    return response -> {
      responsesInFlight++;
      time.scheduleWithin(
          3,
          () -> {
            responsesInFlight--;
            handleInput(standby, it -> it.handleResponse(requestId, response));
          });
    };
  }

  private void send(CoordinatorRuntimeEffect.Send send, Consumer<Response> onResponse) {
    if (send.request() instanceof FetchRequest fetch) {
      handleFetch(fetch, onResponse);
    } else if (send.request() instanceof ProduceRequest produce) {
      network.produce(produce, onResponse);
    } else if (send.request() instanceof ReadStreamRequest read) {
      try {
        onResponse.accept(ReadStreamResponse.of(read.walk().readPage(log::batchAt)));
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    } else {
      network.sendRequest(this, send.broker(), send.request(), onResponse);
    }
  }

  /**
   * Responds with a random number of batches from the local log. At the end of the log, a fetch
   * that may wait is held until new batches arrive.
   */
  private void handleFetch(FetchRequest fetch, Consumer<Response> onResponse) {
    if (fetch.fetchOffset() >= log.endOffset() && fetch.maxWaitMs() > 0) {
      waitingFetches.add(() -> handleFetch(fetch, onResponse));
    } else {
      onResponse.accept(log.fetch(fetch.fetchOffset(), 1 + time.random.nextInt(20)));
    }
  }
}
