package io.tidemark.failover.internal.lease;

import io.tidemark.internal.protocol.controller.ControllerRequest.RevokeLease;
import java.util.UUID;

/**
 * An action that {@code FailoverCore} has decided on, such as downing a failed cluster member so
 * that its entities can move. The core performs no I/O itself. It returns a list of these effects,
 * which {@code FailoverActor} carries out in order.
 */
public sealed interface FailoverEffect {

  /**
   * Renews this node's lease by asking the controller quorum to confirm its session.
   *
   * @param isStarting whether the metadata still shows this node as starting. The request must then
   *     report the end of the start if the node has caught up
   * @param missedResponse whether the previous renewal is still unanswered
   */
  record RenewLease(long requestId, UUID incarnation, boolean isStarting, boolean missedResponse)
      implements FailoverEffect {}

  /** Asks the controller to revoke a lease. The result arrives through the metadata. */
  record Revoke(RevokeLease request) implements FailoverEffect {}

  /**
   * Tries a TCP connection to a member's port for Akka's remoting. The result goes to {@link
   * FailoverCore#handleProbeResult}.
   */
  record ProbeRemoting(OtherMember member) implements FailoverEffect {}

  /** Removes a member of the Akka cluster, which cannot run entities any more. */
  record Down(OtherMember member) implements FailoverEffect {}

  /** Terminates this node's actor system, because other nodes may be running its entities. */
  record ShutDownNode() implements FailoverEffect {}

  /** Logs a message. */
  record Report(boolean isWarning, String message) implements FailoverEffect {
    static Report info(String message) {
      return new Report(false, message);
    }

    static Report warning(String message) {
      return new Report(true, message);
    }
  }
}
