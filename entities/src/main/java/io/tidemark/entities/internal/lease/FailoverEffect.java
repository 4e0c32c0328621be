package io.tidemark.entities.internal.lease;

import io.tidemark.internal.protocol.controller.ControllerRequest.RevokeLease;
import java.util.UUID;

/** What a {@code FailoverCore} wants done, in this order. */
public sealed interface FailoverEffect {

  /** Asks the controller quorum whether that incarnation's session lasts. */
  record Confirm(long requestId, UUID incarnation) implements FailoverEffect {}

  /** Sends this to the controller. The metadata shows the result, so the answer is not needed. */
  record Revoke(RevokeLease request) implements FailoverEffect {}

  /** Removes a member of the Akka cluster, which cannot run entities any more. */
  record Down(OtherMember member) implements FailoverEffect {}

  /** Ends this node's actor system: others may run its entities. */
  record ShutDownNode() implements FailoverEffect {}

  /** For the log. */
  record Report(boolean warning, String message) implements FailoverEffect {}
}
