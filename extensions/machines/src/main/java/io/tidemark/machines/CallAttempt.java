package io.tidemark.machines;

import akka.annotation.ApiMayChange;
import akka.annotation.DoNotInherit;

/**
 * Gives the application's function that performs an {@linkplain ExternalCall external call} the
 * call's ID and the number of the current attempt. A call can run more than once, so pass the ID to
 * the external system to let it detect duplicates. Do not implement this interface, because later
 * releases may add methods.
 */
@ApiMayChange
@DoNotInherit
public interface CallAttempt {
  /**
   * Returns a UUID that identifies the call, for use as the external system's idempotency key. It
   * is the same for all attempts, on every leader, and in a cluster that is restored from a backup
   * in which the call was pending. No other call has this ID, even if it has the same key or
   * belongs to a state machine that was deleted and created again.
   *
   * <p>A restore loses the commands that ran after the backup. If such a command runs again, it
   * makes a new call with a new ID. Use a business key, such as the order's ID, where that must not
   * repeat the side effect.
   */
  String callId();

  /**
   * Returns 1 plus the number of failed attempts, including those of earlier leaders. An attempt
   * whose outcome is lost in a crash is repeated with the same number, so 1 does not prove that the
   * external system has never seen the call.
   */
  long number();
}
