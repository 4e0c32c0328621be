package io.tidemark.machines;

import akka.annotation.ApiMayChange;
import akka.annotation.DoNotInherit;

/**
 * Describes a state machine's timer whose command has failed. Such a timer is <em>parked</em>: it
 * is kept so that it can be retried or discarded. {@link ParkedWork#list} returns these items. Do
 * not implement this interface, because later releases may add methods.
 */
@DoNotInherit
@ApiMayChange
public interface ParkedWorkItem {
  /** Returns the ID of the state machine to which the timer belongs. */
  String machineId();

  /**
   * Returns the key with which the timer was started, and with which you can retry or discard it.
   * The keys of Tidemark's own timers start with {@code tidemark.}.
   */
  String key();

  /** Returns the type name under which the failing command is stored. */
  String command();

  /** Returns how often the command has failed on the current leader, which is at least once. */
  long attempts();

  /** Returns a human-readable description of the latest failure. */
  String reason();
}
