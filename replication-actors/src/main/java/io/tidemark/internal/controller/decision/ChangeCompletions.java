package io.tidemark.internal.controller.decision;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.protocol.controller.ControllerRequest;
import io.tidemark.internal.protocol.controller.ControllerResponse;
import io.tidemark.internal.protocol.metadata.MetadataRecord;
import java.util.Set;
import java.util.UUID;

/**
 * Writes the ID of a requested change to the metadata log, so that the next controller does not
 * carry it out again if its sender is still waiting for the response.
 */
public final class ChangeCompletions {
  /** The changes that have an ID of their own, or that no other change can undo. */
  private static final Set<Class<?>> NOT_RECORDED =
      Set.of(
          ControllerRequest.CreateTopic.class,
          ControllerRequest.DeleteTopic.class,
          ControllerRequest.RemoveMachineType.class,
          ControllerRequest.RunBackupTask.class,
          ControllerRequest.RaiseLevel.class);

  private ChangeCompletions() {}

  /**
   * Returns whether this kind of change needs its ID in the log. All that do have {@code Done} as
   * their response.
   */
  public static boolean isRecorded(ControllerRequest change) {
    return !NOT_RECORDED.contains(change.getClass());
  }

  /** Adds the change's ID to the batch, unless the cluster's feature level has no such record. */
  public static ControllerResponse record(UUID changeId, MetadataBatchBuilder changes) {
    if (changes.image().features().allows(2)) {
      changes.add(new MetadataRecord.ChangeCompleted(changeId, changes.image().nextOffset()));
    }
    return new ControllerResponse.Done(ErrorCode.NONE);
  }
}
