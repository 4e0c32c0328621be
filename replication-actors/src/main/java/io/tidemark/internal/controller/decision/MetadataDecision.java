package io.tidemark.internal.controller.decision;

import io.tidemark.internal.protocol.controller.ControllerResponse;

/**
 * A change of the metadata that another core of the active controller wants. It is decided on the
 * latest metadata like a request, and answered when that metadata is committed.
 */
@FunctionalInterface
public interface MetadataDecision {

  /** Adds no record if it fails. */
  ControllerResponse decide(MetadataBatchBuilder changes);
}
