package io.tidemark.internal.partition.actor;

import akka.actor.typed.javadsl.ActorContext;
import io.tidemark.internal.supervision.BackgroundFailures;

/**
 * Reports an unexpected exception that decision logic, such as the controller or a consumer group
 * coordinator, has caught and recovered from. Such an exception indicates a bug that would
 * otherwise go unnoticed, so it appears in the cluster's status and in the log. Repetitions are
 * summarized, so that a client cannot flood the log by repeating a request.
 */
public final class CoreFaultReporter {
  private final BackgroundLogger log;
  private final BackgroundFailures failures;

  /** Creates a reporter that may be used only within the actor of this context. */
  public CoreFaultReporter(ActorContext<?> context) {
    this.log = new BackgroundLogger(context);
    this.failures = BackgroundFailures.get(context.getSystem());
  }

  /**
   * Logs the exception, and shows it in the cluster's status for a short time.
   *
   * @param component the name of the failed component for the message, such as "the controller"
   */
  public void report(String component, RuntimeException cause) {
    failures.reportBriefly("A decision of " + component, cause);
    log.error(
        "A decision of {} has failed. The node goes on. Please report this bug", component, cause);
  }
}
