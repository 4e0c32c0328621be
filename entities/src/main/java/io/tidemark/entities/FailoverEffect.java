package io.tidemark.entities;

import java.util.UUID;

/** What a {@code FailoverCore} wants done, in this order. */
sealed interface FailoverEffect {

  /** Asks the controller quorum whether that incarnation's session lasts. */
  record Confirm(long requestId, UUID incarnation) implements FailoverEffect {}

  /** Removes a member of the Akka cluster, which cannot run entities any more. */
  record Down(OtherMember member) implements FailoverEffect {}

  /** Ends this node's actor system: others may run its entities. */
  record EndNode() implements FailoverEffect {}

  /** For the log. */
  record Report(boolean warning, String message) implements FailoverEffect {}
}
