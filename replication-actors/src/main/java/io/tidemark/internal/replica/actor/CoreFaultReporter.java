package io.tidemark.internal.replica.actor;

import akka.actor.typed.javadsl.ActorContext;
import io.tidemark.internal.supervision.BackgroundFailures;

/**
 * Reports an unexpected exception that decision logic, such as the controller or a consumer group
 * coordinator, has caught and recovered from. Such an exception indicates a bug that would
 * otherwise go unnoticed, so it appears in the cluster's status and in the log. Each instance logs
 * at most once every ten seconds.
 */
public final class CoreFaultReporter {
  /**
   * The minimum time between log lines, so that a client cannot flood the log by repeating a
   * request.
   */
  private static final long PAUSE_NANOS = 10_000_000_000L;

  private final BackgroundLogger log;
  private final BackgroundFailures failures;
  private long nextAt = System.nanoTime();

  /** Creates a reporter that may be used only within the actor of this context. */
  public CoreFaultReporter(ActorContext<?> context) {
    this.log = new BackgroundLogger(context);
    this.failures = BackgroundFailures.get(context.getSystem());
  }

  /**
   * @param decider the name of the failed component for the message, such as "the controller"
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
