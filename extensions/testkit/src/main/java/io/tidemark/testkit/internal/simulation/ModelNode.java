package io.tidemark.testkit.internal.simulation;



import static java.util.concurrent.TimeUnit.MILLISECONDS;
import org.jspecify.annotations.Nullable;
import static io.tidemark.internal.time.Deadlines.NEVER;
import java.time.Instant;
import io.tidemark.internal.clock.AgreedTime;
import io.tidemark.internal.coordinator.CoordinatorRuntimeEffect;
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
import io.tidemark.machine.internal.core.MachineHost;
import io.tidemark.machine.internal.core.model.MachineLogic;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;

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

  private static final int MAX_SKEW_MS = 200;
  private static final int MIN_TICK_MS = 50;

  /**
   * Caps the tick interval. An idle standby asks for long intervals, and this simulation does not
   * bring the next tick forward when new work arrives.
   */
  private static final int MAX_TICK_MS = 250;

  /** The simulated network, through which a node appends records and reaches other nodes. */
  interface Network {
    void produce(ProduceRequest request, Consumer<? super Response> answer);

    /** Sends a request to another node. The request or its response may be lost. */
    void ask(ModelNode from, int to, ReplicaRequest<?> request, Consumer<Response> answer);
  }

  final int id;
  final ModelLog log = new ModelLog();

  /** Whether a network partition isolates this node from the others. Clients can still reach it. */
  private boolean isCutOff;

  /**
   * The status that the standby last reported, or null if it has reported none since the node
   * started or crashed.
   */
  private @Nullable StandbyStatus status;

  /** The state machine runtime that was loaded most recently, or null if there has been none. It remains readable after a crash. */
  private @Nullable MachineHost<?> machines;

  /** The context of {@link #machines}, or null if no runtime has been loaded since the node started or crashed. */
  private @Nullable ReplicatedStateContext host;

  private final ModelPartition partition;
  private final VirtualTime time;
  private final Network network;
  private final Supplier<MachineLogic<?>> logic;
  private final long skewMs;
  private final List<Runnable> waitingFetches = new ArrayList<>();

  /** The running standby, or null while the node is down. */
  private @Nullable Standby process;

  private int responsesInFlight;
  private long deadline;

  ModelNode(int id, ModelPartition partition, Network network, Supplier<MachineLogic<?>> logic) {
    this.id = id;
    this.partition = partition;
    this.time = partition.topics.time;
    this.network = network;
    this.logic = logic;
    this.skewMs = time.isCalm ? 0 : time.random.nextInt(MAX_SKEW_MS);
  }

  /** Returns the status that the standby last reported, or null if it has reported none since its start. */
@Nullable StandbyStatus status() { return status; }

/** Returns the state machine runtime that was loaded most recently, even if the node has crashed since. */
MachineHost<?> machineHost() {
if (machines == null) { throw new IllegalStateException("node " + id + " has never loaded the state machines"); }
return machines;
}

/** Returns whether the node is up and has created its state machine runtime. */
boolean hasRuntime() { return host != null; }

/** Returns whether this node knows that all replicas have run at least the given schema version. */
boolean hasReachedVersion(int version) { return host != null && host.version() >= version; }

void isolate() { isCutOff = true; }

void reconnect() { isCutOff = false; }

boolean isHealthy() {
    return process != null && !isCutOff;
  }

  boolean isUp() {
    return process != null;
  }

  boolean isLoaded() {
    return isHealthy() && status != null && status.loaded();
  }

  void start() {
    process =
        new Standby(
            new Standby.Setup(
                id,
                partition.id,
                this::load,
                it -> status = it,
                SessionRequest.SESSION_TIMEOUT_NANOS),
            0);
    tick(process);
  }

  private MachineHost<?> load(ReplicatedStateContext runtime) {
    host = runtime;
    machines = new MachineHost<>(logic.get(), host, new UUID(id, id));
    return machines;
  }

  /**
   * Returns whether this node is the leader, has applied all its writes, and has no pending
   * response or standby deadline.
   */
  boolean leadsIdly() {
    return process != null && !isCutOff && responsesInFlight == 0
        && host != null
        && partition.endsAt(host.applied())
        && process.nextDeadline() == NEVER
        && host.image().requirePartition(partition.id).equals(partition.state())
        && machineHost().msToNextTimer() >= 0;
  }

  void tickNow() {
    input(process, Standby::timePassed);
  }

  void crash() {
    host = null;
    process = null;
    status = null;
    waitingFetches.clear();
  }

  /** Lets the standby handle its timeouts periodically, until the node crashes. */
  private void tick(Standby standby) {
    if (process == standby) {
      input(standby, Standby::timePassed);
      // Shorter ticks would only speed up a failover, and would take most of the test's time.
      time.after(
          MILLISECONDS.toNanos(Math.max(MIN_TICK_MS, Math.min(MAX_TICK_MS, standby.tickMs()))), () -> tick(standby));
    }
  }

  /** Copies the newly committed batches, unless the node is down or isolated. */
  void follow() {
    if (isHealthy()) {
      log.copy(partition.committed);
      List<Runnable> waiting = List.copyOf(waitingFetches);
      waitingFetches.clear();
      waiting.forEach(Runnable::run);
    }
  }

  /** Passes the current metadata to the standby and copies the newly committed batches, unless the node is down or isolated. */
  void learn() {
    if (isHealthy()) {
      input(process, it -> it.imageChanged(partition.topics.image()));
      follow();
    }
  }

  void asked(SessionRequest request, Consumer<Response> answer) {
    input(process, it -> it.asked(request, answer));
  }

  /**
   * Passes an input to the standby, and performs the resulting effects. An input for a standby that
   * has since crashed is dropped.
   */
  private void input(@Nullable Standby standby, Function<Standby, List<CoordinatorRuntimeEffect>> input) {
    if (standby != null && standby == process) {
      input
          .apply(standby.at(time.now(), AgreedTime.exactly(START_MS + skewMs + time.nowMs())))
          .forEach(effect -> perform(standby, effect));
      long next = standby.nextDeadline();
      if (next != deadline && next != NEVER) {
        time.after(Math.max(1, next - time.now()), () -> input(standby, Standby::deadlineReached));
      }
      deadline = next;
    }
  }

  private void perform(Standby standby, CoordinatorRuntimeEffect effect) {
    if (effect instanceof CoordinatorRuntimeEffect.Send send) {
      send(send, answerTo(standby, send.requestId()));
    } else if (effect instanceof CoordinatorRuntimeEffect.Launch launch) {
      launch.work().accept(answerTo(standby, launch.requestId()));
    } else if (effect instanceof CoordinatorRuntimeEffect.Yield next) {
      answerTo(standby, next.requestId()).accept(next.answer());
    } else if (effect instanceof CoordinatorRuntimeEffect.Offload offload) {
      answerTo(standby, offload.requestId()).accept(offload.work().get());
    } else if (effect instanceof CoordinatorRuntimeEffect.LimitCompaction limit) {
      log.limitCompaction(limit.offset());
    } else if (effect instanceof CoordinatorRuntimeEffect.Fault fault) {
      throw fault.cause();
    } else if (effect instanceof CoordinatorRuntimeEffect.Report report) {
      time.step(report::message);
    } else {
      throw new IllegalArgumentException("the model has no answer to " + effect);
    }
  }

  /** Returns a callback that delivers the response for this request to the standby after a short delay. */
  private Consumer<Response> answerTo(Standby standby, long requestId) {
    return response -> {
      responsesInFlight++;
      time.within(
          3,
          () -> {
            responsesInFlight--;
            input(standby, it -> it.answered(requestId, response));
          });
    };
  }

  private void send(CoordinatorRuntimeEffect.Send send, Consumer<Response> answer) {
    if (send.request() instanceof FetchRequest fetch) {
      fetch(fetch, answer);
    } else if (send.request() instanceof ProduceRequest produce) {
      network.produce(produce, answer);
    } else if (send.request() instanceof ReadStreamRequest read) {
      try {
        answer.accept(ReadStreamResponse.of(read.walk().read(log::batchAt)));
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    } else {
      network.ask(this, send.broker(), send.request(), answer);
    }
  }

  /** Responds with a random number of batches from the local log. At the end of the log, a fetch that may wait is held until new batches arrive. */
  private void fetch(FetchRequest fetch, Consumer<Response> answer) {
    if (fetch.fetchOffset() >= log.end() && fetch.maxWaitMs() > 0) {
      waitingFetches.add(() -> fetch(fetch, answer));
    } else {
      answer.accept(log.fetch(fetch.fetchOffset(), 1 + time.random.nextInt(20)));
    }
  }
}
