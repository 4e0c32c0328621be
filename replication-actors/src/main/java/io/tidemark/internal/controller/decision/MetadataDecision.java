package io.tidemark.internal.controller.decision;

import io.tidemark.internal.protocol.controller.ControllerResponse;

/**
 * A metadata change that code on the active controller's own node, such as the code that takes
 * backups, submits as a function. The controller runs it against the latest metadata, so its checks
 * and changes are atomic, and delivers the response once the records are committed.
 */
@FunctionalInterface
public interface MetadataDecision {

  /**
   * Adds the change's records to the batch and returns the response. A rejection must add no
   * records.
   */
  ControllerResponse decide(MetadataBatchBuilder changes);
}
