package io.tidemark.internal.backup.actor;

import akka.actor.typed.ActorRef;
import akka.actor.typed.DispatcherSelector;
import akka.actor.typed.javadsl.ActorContext;
import io.tidemark.common.NodeFailure;
import io.tidemark.internal.controller.actor.ControllerBackups;
import io.tidemark.internal.controller.decision.MetadataDecision;
import io.tidemark.internal.protocol.controller.ControllerRequest;
import io.tidemark.internal.protocol.controller.ControllerResponse;
import io.tidemark.internal.retry.RestartBackoff;
import io.tidemark.internal.supervision.ActorFailurePolicy;
import io.tidemark.internal.supervision.FatalFailureMonitor;
import io.tidemark.internal.wire.ReplicaMessage;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Starts the child actor that coordinates backups and restores when this node becomes the active
 * controller, and stops it when the node loses that role. A failed actor is restarted with a
 * backoff. If it keeps failing, that is reported as a fatal failure of the node.
 *
 * <p>Invariant: only the current actor can change the metadata. A change that a stopped actor has
 * requested is dropped.
 */
final class BackupActorSupervisor implements ControllerBackups {
  private final Host host;
  private final ActorContext<ReplicaMessage> context;
  private final ActorRef<ReplicaMessage> controller;
  private final BackupActor.Setup setup;
  private final RestartBackoff restarts = new RestartBackoff();

  /**
   * The most recently started backup actor, or null while this node is not the active controller.
   */
  private @Nullable ActorRef<BackupMessage> actor;

  BackupActorSupervisor(Host host, BackupActor.Setup setup) {
    this.host = host;
    this.context = host.context();
    this.controller = context.getSelf();
    this.setup = setup;
  }

  @Override
  public void setActive(boolean active) {
    if (active) {
      start();
    } else {
      stop();
    }
  }

  private void start() {
    stop();
    ActorRef<BackupMessage> started =
        context.spawnAnonymous(
            ActorFailurePolicy.OWNER_DECIDES.supervise(BackupActor.create(setup, this::submit)),
            DispatcherSelector.sameAsParent());
    actor = started;
    context.watchWith(started, ifStillCurrent(started, () -> scheduleRestart(started)));
    handleMetadataChanged();
  }

  private void stop() {
    if (actor != null) {
      context.stop(actor);
      actor = null;
    }
  }

  /** Returns a message that runs the action, unless this actor has been stopped or replaced. */
  private Callback ifStillCurrent(ActorRef<BackupMessage> expected, Runnable action) {
    return new Callback(
        () -> {
          if (expected.equals(actor)) {
            action.run();
          }
        });
  }

  /** Schedules the restart of a failed backup actor, or fails the node after too many failures. */
  private void scheduleRestart(ActorRef<BackupMessage> failed) {
    restarts
        .pauseAfterFailure(System.nanoTime())
        .ifPresentOrElse(
            pause -> context.scheduleOnce(pause, controller, ifStillCurrent(failed, this::start)),
            () ->
                FatalFailureMonitor.get(context.getSystem())
                    .fail(
                        NodeFailure.Reason.INTERNAL_ERROR,
                        "Tidemark's actor for backups fails after each restart"));
  }

  /** Passes a metadata change to the controller. This is called inside the backup actor. */
  private void submit(
      ActorRef<BackupMessage> sender,
      MetadataDecision decision,
      Consumer<ControllerResponse> respond) {
    controller.tell(ifStillCurrent(sender, () -> host.submit().accept(decision, respond)));
  }

  @Override
  public void handleMetadataChanged() {
    if (actor != null) {
      actor.tell(new BackupMessage.Metadata(host.metadata().get(), host.voterCount().getAsInt()));
    }
  }

  /** Forwards a request to the backup actor, which exists only while the controller is active. */
  @Override
  public void handleRequest(ControllerRequest request, Consumer<ControllerResponse> respond) {
    if (actor == null) {
      throw new IllegalStateException("only the active controller has a backup actor");
    }
    actor.tell(new BackupMessage.RequestReceived(request, respond));
  }
}
