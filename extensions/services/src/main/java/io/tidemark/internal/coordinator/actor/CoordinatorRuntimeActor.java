package io.tidemark.internal.coordinator.actor;

import static java.util.Objects.requireNonNull;

import akka.actor.DeadLetterSuppression;
import akka.actor.typed.ActorRef;
import akka.actor.typed.Behavior;
import akka.actor.typed.DispatcherSelector;
import akka.actor.typed.PreRestart;
import akka.actor.typed.javadsl.AbstractBehavior;
import akka.actor.typed.javadsl.ActorContext;
import akka.actor.typed.javadsl.Behaviors;
import akka.actor.typed.javadsl.Receive;
import akka.actor.typed.javadsl.TimerScheduler;
import io.tidemark.internal.clock.actor.ClusterClock;
import io.tidemark.internal.coordinator.CoordinatorCore;
import io.tidemark.internal.coordinator.CoordinatorRuntimeEffect;
import io.tidemark.internal.dispatch.PreciseTimer;
import io.tidemark.internal.logging.NodeLoggerNames;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.partition.actor.CoreFaultReporter;
import io.tidemark.internal.partition.actor.RemoteReplicas;
import io.tidemark.internal.partition.model.ReplicaInput;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.Request;
import io.tidemark.internal.protocol.Response;
import io.tidemark.internal.protocol.controller.ControllerRequest;
import io.tidemark.internal.protocol.replica.ReplicaRequest;
import io.tidemark.internal.text.EscapingLogger;
import io.tidemark.internal.wire.ReplicaMessage;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.LongFunction;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Provides the timers, messaging and background threads for a {@link CoordinatorCore}, which makes
 * the decisions but performs no I/O. A broker has one such actor for all its group and transaction
 * coordinators, and one for each local replica of a state machine or journal partition. When the
 * actor restarts, a new core rebuilds its state from the partitions' logs.
 */
public final class CoordinatorRuntimeActor
    extends AbstractBehavior<CoordinatorRuntimeActor.Command> {
  public sealed interface Command {}

  public record ImageChanged(MetadataImage image) implements Command {}

  /** A request for the core, with the callback that receives its response. */
  public record RequestReceived(Request<?> request, Consumer<Response> callback)
      implements Command {}

  /**
   * Tells the actor to take requests from a queue outside its mailbox; {@code next} returns null
   * when that queue is empty.
   */
  record Drain(Supplier<@Nullable RequestReceived> next)
      implements Command, DeadLetterSuppression {}

  /**
   * Tells the core to save the state that speeds up its next start, and then to run {@code done}.
   */
  public record PrepareStop(Runnable done) implements Command {}

  /** Rejects the pending requests, and stops the actor. */
  public record Stop() implements Command {}

  /**
   * The core to run, and the ways in which its requests reach the rest of the cluster.
   *
   * @param self the broker's ID
   * @param core creates the core from its first request ID
   * @param replicas sends an internal request to a replica of this broker, which always responds
   * @param remote sends requests to the replicas of other brokers
   * @param compactionLimits tells a replica of this broker which records it must not compact
   */
  public record Setup(
      int self,
      LongFunction<CoordinatorCore> core,
      BiConsumer<ReplicaRequest<?>, Consumer<Response>> replicas,
      RemoteReplicas remote,
      BiConsumer<ControllerRequest, Consumer<Response>> controller,
      BiConsumer<PartitionId, ReplicaInput.LimitCompaction> compactionLimits) {}

  private record ResponseReceived(long requestId, Response response)
      implements Command, DeadLetterSuppression {}

  private record OffloadFailed(Throwable cause) implements Command {}

  private record Tick() implements Command {}

  private record Deadline() implements Command, DeadLetterSuppression {}

  private static final int MAX_DRAINED = 256;
  private static final long ORIGIN_NANOS = System.nanoTime();

  private final TimerScheduler<Command> timers;
  private final PreciseTimer<Command> deadline;
  private final Setup setup;
  private final CoordinatorCore core;
  private final CoreFaultReporter faults = new CoreFaultReporter(getContext());
  private final ClusterClock clock = ClusterClock.get(getContext().getSystem());

  private final ActorRef<ReplicaMessage.Reply> replies;

  /** The latest metadata. It is kept across restarts of the actor, because nobody resends it. */
  private final AtomicReference<MetadataImage> image;

  /** The delay of the scheduled tick; 0 for none. */
  private int tickMs;

  private CoordinatorRuntimeActor(
      ActorContext<Command> context,
      TimerScheduler<Command> timers,
      Setup setup,
      AtomicReference<MetadataImage> image) {
    super(context);
    context.setLoggerName(NodeLoggerNames.COORDINATOR);
    this.timers = timers;
    this.deadline = new PreciseTimer<>(context.getSelf(), new Deadline());
    this.setup = setup;
    this.image = image;
    // Derive the first request ID from the clock, so that a response from before a restart cannot
    // match a new request.
    this.core = setup.core().apply(System.nanoTime() - ORIGIN_NANOS);

    this.replies =
        context.messageAdapter(
            ReplicaMessage.Reply.class, it -> new ResponseReceived(it.requestId(), it.response()));
    context.getSelf().tell(new ImageChanged(latestImage()));
  }

  public static Behavior<Command> create(Setup setup) {
    AtomicReference<MetadataImage> image = new AtomicReference<>(MetadataImage.EMPTY);
    return Behaviors.setup(
        context ->
            Behaviors.withTimers(
                timers -> new CoordinatorRuntimeActor(context, timers, setup, image)));
  }

  @Override
  public Receive<Command> createReceive() {
    return newReceiveBuilder()
        .onMessage(
            ResponseReceived.class,
            it -> execute(core().handleResponse(it.requestId(), it.response())))
        .onMessage(
            RequestReceived.class, it -> execute(core().handleRequest(it.request(), it.callback())))
        .onMessage(Drain.class, this::onDrain)
        .onMessage(Deadline.class, it -> execute(core().handleDeadline()))
        .onMessage(PrepareStop.class, it -> execute(core().prepareStop(it.done())))
        .onMessage(Stop.class, this::onStop)
        .onMessage(OffloadFailed.class, this::onFailed)
        .onMessage(Tick.class, this::onTick)
        .onMessage(ImageChanged.class, this::onImageChanged)
        .onSignal(
            PreRestart.class,
            signal -> {
              core.stop();
              return this;
            })
        .build();
  }

  private Behavior<Command> onImageChanged(ImageChanged changed) {
    if (changed.image().nextOffset() > latestImage().nextOffset()) {
      image.set(changed.image());
    }

    return execute(core().handleMetadataChange(changed.image()));
  }

  private MetadataImage latestImage() {
    return requireNonNull(image.get(), "it starts as the empty image");
  }

  private Behavior<Command> onDrain(Drain drain) {
    // Take several requests, because a restart may have dropped their Drain messages. Do not take
    // all, because commit notifications in the mailbox would starve.
    for (int i = 0; i < MAX_DRAINED; i++) {
      RequestReceived next = drain.next().get();
      if (next == null) {
        break;
      }
      execute(core().handleRequest(next.request(), next.callback()));
    }
    return this;
  }

  private Behavior<Command> onStop(Stop stop) {
    core.stop();
    return Behaviors.stopped();
  }

  private Behavior<Command> onFailed(OffloadFailed failed) {
    throw new IllegalStateException(
        "a coordinator's work on another thread failed", failed.cause());
  }

  private Behavior<Command> onTick(Tick tick) {
    tickMs = 0;
    return execute(core().handleTimePassed());
  }

  /** Gives the core the current time, and returns it for the next input. */
  private CoordinatorCore core() {
    return core.atTime(System.nanoTime() - ORIGIN_NANOS, clock.now());
  }

  /** Executes the core's effects, and schedules its next deadline and tick. */
  private Behavior<Command> execute(List<CoordinatorRuntimeEffect> effects) {
    effects.forEach(this::execute);
    deadline.scheduleBy(core.nextDeadline(), System.nanoTime() - ORIGIN_NANOS);
    int requestedTickMs = core.tickMs();
    if (requestedTickMs > 0 && (tickMs == 0 || requestedTickMs < tickMs)) {
      tickMs = requestedTickMs;
      timers.startSingleTimer(new Tick(), Duration.ofMillis(requestedTickMs));
    }
    return this;
  }

  private void execute(CoordinatorRuntimeEffect effect) {
    switch (effect) {
      case CoordinatorRuntimeEffect.Send send when send.broker() == setup.self() ->
          setup.replicas().accept(send.request(), callbackFor(send.requestId()));
      case CoordinatorRuntimeEffect.Send send ->
          setup
              .remote()
              .send(
                  send.broker(), new ReplicaMessage.Ask(send.requestId(), send.request(), replies));
      case CoordinatorRuntimeEffect.SendToController toController ->
          setup.controller().accept(toController.request(), callbackFor(toController.requestId()));
      case CoordinatorRuntimeEffect.LimitCompaction limit ->
          setup
              .compactionLimits()
              .accept(
                  limit.partition(),
                  new ReplicaInput.LimitCompaction(limit.offset(), limit.noLagBytes()));
      case CoordinatorRuntimeEffect.Yield next ->
          callbackFor(next.requestId()).accept(next.response());
      case CoordinatorRuntimeEffect.Offload offload ->
          getContext()
              .pipeToSelf(
                  CompletableFuture.supplyAsync(
                      offload.work(),
                      getContext()
                          .getSystem()
                          .dispatchers()
                          .lookup(DispatcherSelector.fromConfig("tidemark.blocking-dispatcher"))),
                  (done, failure) ->
                      failure == null
                          ? new ResponseReceived(offload.requestId(), done)
                          : new OffloadFailed(failure));
      case CoordinatorRuntimeEffect.Fault fault -> faults.report(fault.source(), fault.cause());
      case CoordinatorRuntimeEffect.Report report -> {
        if (report.warning()) {
          EscapingLogger.of(getContext().getLog()).warn(report.message());
        } else {
          EscapingLogger.of(getContext().getLog()).info(report.message());
        }
      }
    }
  }

  private Consumer<Response> callbackFor(long requestId) {
    ActorRef<Command> self = getContext().getSelf();
    return response -> self.tell(new ResponseReceived(requestId, response));
  }
}
