package io.tidemark.internal.backup.actor;

import akka.actor.DeadLetterSuppression;
import akka.actor.typed.ActorRef;
import akka.actor.typed.Behavior;
import akka.actor.typed.DispatcherSelector;
import akka.actor.typed.PostStop;
import akka.actor.typed.PreRestart;
import akka.actor.typed.Signal;
import akka.actor.typed.javadsl.AbstractBehavior;
import akka.actor.typed.javadsl.ActorContext;
import akka.actor.typed.javadsl.Behaviors;
import akka.actor.typed.javadsl.Receive;
import akka.actor.typed.javadsl.TimerScheduler;
import io.tidemark.internal.backup.BackupCoreSupervisor;
import io.tidemark.internal.backup.catalog.BackupCatalogProvider;
import io.tidemark.internal.backup.context.BackupPort;
import io.tidemark.internal.backup.context.BackupSettings;
import io.tidemark.internal.clock.actor.ClusterClock;
import io.tidemark.internal.controller.decision.MetadataDecision;
import io.tidemark.internal.logging.NodeLoggerNames;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.partition.actor.BackgroundLogger;
import io.tidemark.internal.partition.actor.CoreFaultReporter;
import io.tidemark.internal.partition.actor.RemoteReplicas;
import io.tidemark.internal.protocol.controller.ControllerResponse;
import io.tidemark.internal.protocol.replica.ReplicaRequest;
import io.tidemark.internal.supervision.BackgroundFailures;
import io.tidemark.internal.wire.ReplicaMessage;
import java.time.Duration;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Runs the backup and restore logic ({@link BackupCoreSupervisor}) as a child of the active
 * controller's actor. It provides that logic with timers and messaging, and runs blocking object
 * store operations on a separate dispatcher, so that a slow store never delays the controller.
 */
final class BackupActor extends AbstractBehavior<BackupMessage> implements BackupPort {

  private static final Duration TICK = Duration.ofMillis(100);

  /** The settings and services that the node provides to this actor. */
  record Setup(
      BackupSettings settings,
      BackupCatalogProvider catalogs,
      RemoteReplicas replicas,
      long processId) {}

  /** Passes this actor's metadata changes to the controller, which responds on its own thread. */
  interface Controller {
    void submit(
        ActorRef<BackupMessage> sender,
        MetadataDecision decision,
        Consumer<ControllerResponse> respond);
  }

  private record Tick() implements BackupMessage, DeadLetterSuppression {}

  private record Callback(Runnable action) implements BackupMessage, DeadLetterSuppression {}

  private record ResponseReceived(ReplicaMessage.Reply reply)
      implements BackupMessage, DeadLetterSuppression {}

  private final Setup setup;
  private final Controller controller;
  private final TimerScheduler<BackupMessage> timers;
  private final ActorRef<ReplicaMessage.Reply> replies;
  private final ActorRef<BackupMessage> self = getContext().getSelf();
  private final BackgroundLogger logger = new BackgroundLogger(getContext());
  private final long originNanos = System.nanoTime();
  private final BackgroundFailures failures = BackgroundFailures.get(getContext().getSystem());

  /**
   * The tasks whose failures this actor has shown in the cluster's status, and must clear when it
   * stops.
   */
  private final Set<String> failingTasks = new HashSet<>();

  private final CoreFaultReporter faults = new CoreFaultReporter(getContext());
  private final BackupCoreSupervisor core;

  /** The latest committed metadata; null until the actor's first message delivers it. */
  private BackupMessage.@Nullable Metadata metadata;

  private BackupActor(
      ActorContext<BackupMessage> context,
      TimerScheduler<BackupMessage> timers,
      Setup setup,
      Controller controller) {
    super(context);
    context.setLoggerName(NodeLoggerNames.BACKUP);
    this.setup = setup;
    this.timers = timers;
    this.controller = controller;
    this.core = new BackupCoreSupervisor(setup.settings(), this, this::handleCoreFailure);
    this.replies = context.messageAdapter(ReplicaMessage.Reply.class, ResponseReceived::new);
  }

  static Behavior<BackupMessage> create(Setup setup, Controller controller) {
    return Behaviors.setup(
        context ->
            Behaviors.withTimers(timers -> new BackupActor(context, timers, setup, controller)));
  }

  @Override
  public Receive<BackupMessage> createReceive() {
    return newReceiveBuilder()
        .onMessage(
            ResponseReceived.class,
            it ->
                handleInput(
                    () -> core.handleResponse(it.reply().requestId(), it.reply().response())))
        .onMessage(Callback.class, it -> handleInput(it.action()))
        .onMessage(Tick.class, it -> handleInput(() -> {}))
        .onMessage(BackupMessage.Metadata.class, it -> handleInput(() -> metadata = it))
        .onMessage(
            BackupMessage.RequestReceived.class,
            it -> handleInput(() -> it.respond().accept(core.handleRequest(it.request()))))
        .onSignal(PostStop.class, this::onStop)
        .onSignal(PreRestart.class, this::onStop)
        .build();
  }

  /**
   * Reports an unexpected exception of the core, and clears the failures that the discarded core
   * had shown in the status.
   */
  private void handleCoreFailure(RuntimeException cause) {
    failingTasks.forEach(failures::clear);
    faults.report("the backup", cause);
  }

  /**
   * Runs an input, lets the core start the work that is due, and schedules a tick unless the core
   * is idle.
   */
  private Behavior<BackupMessage> handleInput(Runnable input) {
    input.run();
    core.step();
    if (!core.isIdle() && !timers.isTimerActive(new Tick())) {
      timers.startSingleTimer(new Tick(), TICK);
    }
    return this;
  }

  @Override
  public MetadataImage image() {
    return requireMetadata().image();
  }

  @Override
  public int voterCount() {
    return requireMetadata().voterCount();
  }

  private BackupMessage.Metadata requireMetadata() {
    if (metadata == null) {
      throw new IllegalStateException("the metadata must be the backup actor's first message");
    }
    return metadata;
  }

  @Override
  public long nowMs() {
    return TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - originNanos);
  }

  @Override
  public long wallClockMs() {
    return ClusterClock.get(getContext().getSystem()).now().earliestMs();
  }

  @Override
  public long processId() {
    return setup.processId();
  }

  @Override
  public void send(int broker, long requestId, ReplicaRequest<?> request) {
    setup
        .replicas()
        .send(broker, new ReplicaMessage.Ask(core.wireRequestId(requestId), request, replies));
  }

  @Override
  public void submitChange(MetadataDecision decision, Consumer<ControllerResponse> onResponse) {
    controller.submit(self, decision, bindToActor(onResponse));
  }

  @Override
  public <T> void offload(
      Function<BackupCatalogProvider, T> work,
      Consumer<T> done,
      Consumer<RuntimeException> failed) {
    Consumer<T> onResult = bindToActor(done);
    Consumer<RuntimeException> onFailure = bindToActor(failed);
    getContext()
        .getSystem()
        .dispatchers()
        .lookup(DispatcherSelector.fromConfig("tidemark.backup-dispatcher"))
        .execute(
            () -> {
              try {
                onResult.accept(work.apply(setup.catalogs()));
              } catch (RuntimeException e) {
                onFailure.accept(e);
              }
            });
  }

  /** Wraps a callback so that any thread may call it, and it then runs inside this actor. */
  private <T> Consumer<T> bindToActor(Consumer<T> callback) {
    Consumer<T> bound = core.bindToCurrentRun(callback);
    return result -> self.tell(new Callback(() -> bound.accept(result)));
  }

  @Override
  public void log(boolean warning, String message) {
    if (warning) {
      logger.warn(message);
    } else {
      logger.info(message);
    }
  }

  @Override
  public void setFailure(String work, @Nullable String reason) {
    if (reason == null) {
      failures.clear(work);
    } else {
      failingTasks.add(work);
      failures.report(work, reason);
    }
  }

  private Behavior<BackupMessage> onStop(Signal signal) {
    failingTasks.forEach(failures::clear);
    return this;
  }
}
