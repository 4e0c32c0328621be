package io.tidemark.internal.quorum.model;

import io.tidemark.internal.protocol.controller.QuorumMessage.ResignationCause;

/**
 * Why the controller quorum needed a new leader, as the winner of the election saw it. The new
 * controller logs the reason, so that an operator can tell a planned handover from a timeout.
 */
public sealed interface ElectionReason {
  /** Describes the reason for a log line, as a clause that can follow "because". */
  String describe();

  /** The member has not reached any leader since it started. */
  record Startup() implements ElectionReason {
    @Override
    public String describe() {
      return "it found no controller after its start";
    }
  }

  /**
   * The member's fetch timeout expired.
   *
   * @param silenceMs for how long the leader had not responded when the member gave up on it
   */
  record LeaderSilent(int leaderId, long silenceMs, int fetchTimeoutMs) implements ElectionReason {
    @Override
    public String describe() {
      return "the controller on broker %s did not answer for %s ms (tidemark.controller.fetch-timeout is %s ms)"
          .formatted(leaderId, silenceMs, fetchTimeoutMs);
    }
  }

  record ConnectionRefused(int leaderId) implements ElectionReason {
    @Override
    public String describe() {
      return "the controller on broker %s refused a connection, so its process has probably exited"
          .formatted(leaderId);
    }
  }

  record LeaderResigned(int leaderId, ResignationCause cause) implements ElectionReason {
    @Override
    public String describe() {
      String detail =
          switch (cause) {
            case SHUTDOWN -> "to shut down";
            case LOST_MAJORITY -> "after losing contact with the majority of the voters";
            case SLOW_DISK -> "with a slow or hanging disk";
            case FAILED_LOG -> "after a failure of its metadata log";
            case REMOVED_AS_VOTER -> "after its removal from the voters";
            case OUTSIDE_OF_CLUSTER -> "as some members of the Akka cluster could not reach it";
            case OUTDATED_EPOCH -> "for a member that was in a newer epoch and could not follow it";
          };
      return "the controller on broker %s resigned %s".formatted(leaderId, detail);
    }
  }

  /** The member still trusted its leader, or led itself, when it learned of a newer epoch. */
  record NewerEpoch() implements ElectionReason {
    @Override
    public String describe() {
      return "another voter had started an election that produced no controller";
    }
  }
}
