package io.tidemark.internal.replica.actor;

import akka.actor.typed.javadsl.ActorContext;
import io.tidemark.internal.supervision.BackgroundFailures;

/**
 * Reports unexpected exceptions that the controller, a consumer group or transaction coordinator,
 * or the code that runs a state machine or journal partition has caught and recovered from. They
 * indicate bugs that would otherwise go unnoticed, so they appear in the cluster's status and, at
 * most once every ten seconds, in the log.
 */
public final class CoreFaultReporter {
  /** So that a client cannot fill the log by repeating a request. */
  private static final long PAUSE_NANOS = 10_000_000_000L;

  private final BackgroundLogger log;
  private final BackgroundFailures failures;
  private long nextAt = System.nanoTime();

  /** Use it only inside of that actor. */
  public CoreFaultReporter(ActorContext<?> context) {
    this.log = new BackgroundLogger(context);
    this.failures = BackgroundFailures.get(context.getSystem());
  }

  /**
   * @param decider such as "the controller"
   */
  public void report(String decider, RuntimeException cause) {
    failures.reportBriefly("A decision of " + decider, cause);
    if (System.nanoTime() - nextAt >= 0) {
      nextAt = System.nanoTime() + PAUSE_NANOS;
      log.error(
          "A decision of {} has failed. The node goes on. Please report this bug", decider, cause);
    }
  }
}
