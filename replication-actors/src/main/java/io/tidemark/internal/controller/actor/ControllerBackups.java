package io.tidemark.internal.controller.actor;

import akka.actor.typed.javadsl.ActorContext;
import io.tidemark.internal.controller.decision.MetadataDecision;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.protocol.controller.ControllerRequest;
import io.tidemark.internal.protocol.controller.ControllerResponse;
import io.tidemark.internal.wire.ReplicaMessage;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.IntSupplier;
import java.util.function.Supplier;

/**
 * Coordinates backups and restores while this node is the active controller. The backup module
 * implements this interface, so that the controller knows neither the object store nor the steps of
 * a backup. All methods are called inside the controller's actor, and must not block.
 */
public interface ControllerBackups {

  /**
   * What the controller offers to its backups. These parts may be used only inside its actor.
   *
   * @param metadata returns the committed metadata
   * @param submit has the controller evaluate and commit a metadata change. Call it only from a
   *     {@link Callback}, because the controller may be in the middle of a step at other times
   */
  record Host(
      ActorContext<ReplicaMessage> context,
      Supplier<MetadataImage> metadata,
      IntSupplier voterCount,
      BiConsumer<MetadataDecision, Consumer<ControllerResponse>> submit) {}

  /** Asks the controller's actor to run an action between two of its steps. */
  record Callback(Runnable action) implements ReplicaMessage.Local {}

  /** Starts the work when this node becomes the active controller, and stops it afterwards. */
  void setActive(boolean active);

  /** Called after each committed change of the metadata, even if the controller is not active. */
  void handleMetadataChanged();

  /**
   * Handles a request to run a backup task, or to delete a topic that must be backed up first. Only
   * the active controller calls this.
   *
   * @param respond receives the response, and may be called on any thread
   */
  void handleRequest(ControllerRequest request, Consumer<ControllerResponse> respond);
}
