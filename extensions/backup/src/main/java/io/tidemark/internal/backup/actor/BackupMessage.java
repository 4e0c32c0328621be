package io.tidemark.internal.backup.actor;

import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.protocol.controller.ControllerRequest;
import io.tidemark.internal.protocol.controller.ControllerResponse;
import java.util.function.Consumer;

/**
 * A message to the actor that coordinates backups and restores, which runs only on the active
 * controller's node.
 */
interface BackupMessage {

  /**
   * Carries the committed metadata and the number of voters. It is the actor's first message, and
   * is sent again whenever the metadata changes.
   */
  record Metadata(MetadataImage image, int voterCount) implements BackupMessage {}

  /** Carries a client's request, and a callback for the response, which any thread may call. */
  record RequestReceived(ControllerRequest request, Consumer<ControllerResponse> respond)
      implements BackupMessage {}
}
