package io.tidemark.internal.supervision;

import akka.actor.AbstractActor;
import akka.actor.AbstractExtensionId;
import akka.actor.ActorPath;
import akka.actor.ActorRef;
import akka.actor.ClassicActorSystemProvider;
import akka.actor.CoordinatedShutdown;
import akka.actor.ExtendedActorSystem;
import akka.actor.Extension;
import akka.actor.Props;
import akka.actor.Terminated;
import io.tidemark.common.NodeFailure;
import io.tidemark.internal.extension.ExtensionIds;
import io.tidemark.internal.text.EscapingLogger;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ThreadFactory;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * An Akka extension that is told when an indispensable actor or thread, such as a journal writer,
 * has failed. It logs the cause and completes {@link #failure}. A Tidemark node reacts by shutting
 * down, so that other nodes take over its work.
 *
 * <p>An actor system that runs no Tidemark node, for example one that only uses the local journal,
 * keeps running. Failures during a shutdown are ignored. This class is thread-safe.
 */
public final class FatalFailureMonitor implements Extension, ThreadFactory {
  private static final Logger LOG = EscapingLogger.of(FatalFailureMonitor.class);

  /**
   * The delay before a watched actor's stop counts as a failure. Akka may stop its actors a moment
   * before it becomes visible that this node is leaving the cluster.
   */
  private static final Duration STOP_GRACE_PERIOD = Duration.ofSeconds(1);

  private static final AbstractExtensionId<FatalFailureMonitor> ID =
      ExtensionIds.classic(FatalFailureMonitor::new);

  private final ExtendedActorSystem system;
  private final CompletableFuture<NodeFailure> failure = new CompletableFuture<>();
  private volatile BooleanSupplier isLeaving = () -> false;

  /** The actor that watches the indispensable actors; null until the first one is registered. */
  private @Nullable ActorRef watcher;

  private FatalFailureMonitor(ExtendedActorSystem system) {
    this.system = system;
  }

  public static FatalFailureMonitor get(ClassicActorSystemProvider system) {
    return ID.get(system);
  }

  /** Returns a stage that completes with the first failure, on the thread that reports it. */
  public CompletionStage<NodeFailure> failure() {
    return failure;
  }

  public boolean hasFailed() {
    return failure.isDone();
  }

  /** Fails the node, for a reason that the caller has logged. */
  public void fail(NodeFailure.Reason reason, String message) {
    failure.complete(new FatalFailure(reason, message));
  }

  /**
   * Logs the failure of a component and fails the node, unless the node is already shutting down.
   */
  public void reportFailure(String component, Throwable cause) {
    if (!isShuttingDown()) {
      LOG.error(
          "Tidemark's {} has failed, and only a new actor system repairs that", component, cause);
      fail(
          NodeFailure.Reason.INTERNAL_ERROR,
          "Tidemark's %s has failed: %s".formatted(component, cause));
    }
  }

  /** Fails the node because a component has stopped, unless the node is already shutting down. */
  void reportUnexpectedStop(String component) {
    if (!isShuttingDown()) {
      reportFailure(
          component, new IllegalStateException("it was stopped; see the errors before this one"));
    }
  }

  /** Returns whether the node is shutting down or leaving, so that actors are expected to stop. */
  @SuppressWarnings("deprecation") // Only isTerminated() shows an uncoordinated termination.
  public boolean isShuttingDown() {
    return system.guardian().isTerminated()
        || CoordinatedShutdown.get(system).getShutdownReason().isPresent()
        || isLeaving.getAsBoolean();
  }

  /**
   * Sets the test for whether this node is leaving the cluster. Akka then stops some actors before
   * the shutdown begins, which must not count as a failure.
   */
  public void setLeavingCheck(BooleanSupplier memberIsLeaving) {
    isLeaving = memberIsLeaving;
  }

  /**
   * Watches an actor, and fails the node when it stops. This is meant for classic actors, which
   * Akka restarts by itself after an exception.
   */
  public synchronized void watch(ActorRef actor) {
    if (watcher == null) {
      Props props =
          Props.create(Watcher.class, Watcher::new).withDispatcher("tidemark.control-dispatcher");
      watcher = system.systemActorOf(props, "tidemark-supervisor");
    }
    watcher.tell(actor, ActorRef.noSender());
  }

  /** Creates a daemon thread that fails the node if its task throws. */
  @Override
  public Thread newThread(Runnable task) {
    Thread thread = new Thread(failNodeOnError(task));
    thread.setDaemon(true);
    return thread;
  }

  /** Starts a daemon thread that fails the node if its task throws. */
  public void startThread(String name, Runnable task) {
    Thread thread = newThread(task);
    thread.setName(name);
    thread.start();
  }

  /**
   * Wraps a task so that the node fails if the task throws. Use it for periodic tasks too, because
   * an executor silently stops repeating a task that has thrown.
   */
  public Runnable failNodeOnError(Runnable task) {
    return () -> {
      try {
        task.run();
      } catch (Throwable e) {
        reportFailure("thread " + Thread.currentThread().getName(), e);
        throw e;
      }
    };
  }

  static String nameOf(ActorPath actor) {
    return "actor " + actor.toStringWithoutAddress();
  }

  private final class Watcher extends AbstractActor {
    @Override
    public Receive createReceive() {
      return receiveBuilder()
          .match(ActorRef.class, getContext()::watch)
          .match(Terminated.class, it -> reportAfterGracePeriod(nameOf(it.getActor().path())))
          .build();
    }

    private void reportAfterGracePeriod(String component) {
      if (!isShuttingDown()) {
        system
            .scheduler()
            .scheduleOnce(
                STOP_GRACE_PERIOD,
                () -> reportUnexpectedStop(component),
                getContext().getDispatcher());
      }
    }

    @Override
    public void postStop() {
      reportUnexpectedStop(nameOf(getSelf().path()));
    }
  }
}
