package io.tidemark.internal.controller.actor;

import akka.actor.DeadLetterSuppression;
import akka.actor.typed.ActorRef;
import akka.actor.typed.Behavior;
import akka.actor.typed.DispatcherSelector;
import akka.actor.typed.javadsl.ActorContext;
import io.tidemark.common.NodeFailure;
import io.tidemark.internal.protocol.controller.ControllerRequest;
import io.tidemark.internal.protocol.controller.ControllerResponse;
import io.tidemark.internal.retry.RestartBackoff;
import io.tidemark.internal.supervision.ActorFailurePolicy;
import io.tidemark.internal.supervision.FatalFailureMonitor;
import io.tidemark.internal.wire.ReplicaMessage;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Starts the child actor that coordinates backups and restores when this node becomes the active
 * controller, and stops it when the node loses that role. A failed actor is restarted with a
 * backoff. If it keeps failing, that is reported as a fatal failure of the node.
 */
final class BackupActorSupervisor {

  /**
   * Reports that the backup actor has terminated or, if {@code backoffElapsed} is true, that the
   * backoff before its restart has elapsed.
   */
  record Stopped(ActorRef<BackupMessage> actor, boolean backoffElapsed)
      implements ReplicaMessage.Local, DeadLetterSuppression {}

  private final ActorContext<ReplicaMessage> context;
  private final Function<ActorRef<ReplicaMessage>, Behavior<BackupMessage>> behavior;
  private final Supplier<BackupMessage.Metadata> metadata;
  private final RestartBackoff restarts = new RestartBackoff();

  /**
   * The most recently started backup actor, or null while this node is not the active controller.
   */
  private @Nullable ActorRef<BackupMessage> actor;

  BackupActorSupervisor(
      ActorContext<ReplicaMessage> context,
      Function<ActorRef<ReplicaMessage>, Behavior<BackupMessage>> behavior,
      Supplier<BackupMessage.Metadata> metadata) {
    this.context = context;
    this.behavior = behavior;
    this.metadata = metadata;
  }

  void start() {
    stop();
    actor =
        context.spawnAnonymous(
            ActorFailurePolicy.OWNER_DECIDES.supervise(behavior.apply(context.getSelf())),
            DispatcherSelector.sameAsParent());
    context.watchWith(actor, new Stopped(actor, false));
    sendMetadata();
  }

  void stop() {
    if (actor != null) {
      context.stop(actor);
      actor = null;
    }
  }

  /**
   * Schedules the restart of a failed backup actor, or restarts it if the backoff has elapsed.
   * Messages about an actor that was stopped on purpose are ignored.
   */
  void handleStopped(Stopped stopped) {
    if (isCurrent(stopped.actor()) && stopped.backoffElapsed()) {
      start();
    } else if (isCurrent(stopped.actor())) {
      restarts
          .pauseAfterFailure(System.nanoTime())
          .ifPresentOrElse(
              pause ->
                  context.scheduleOnce(
                      pause, context.getSelf(), new Stopped(stopped.actor(), true)),
              () ->
                  FatalFailureMonitor.get(context.getSystem())
                      .fail(
                          NodeFailure.Reason.INTERNAL_ERROR,
                          "Tidemark's actor for backups fails after each restart"));
    }
  }

  boolean isCurrent(ActorRef<BackupMessage> sender) {
    return sender.equals(actor);
  }

  void sendMetadata() {
    if (actor != null) {
      actor.tell(metadata.get());
    }
  }

  /** Forwards a request to the backup actor, which exists only while the controller is active. */
  void forward(ControllerRequest request, Consumer<ControllerResponse> respond) {
    if (actor == null) {
      throw new IllegalStateException("only the active controller has a backup actor");
    }
    actor.tell(new BackupMessage.RequestReceived(request, respond));
  }
}
