package io.tidemark.machines;

import akka.annotation.ApiMayChange;
import akka.annotation.DoNotInherit;

/**
 * Describes a state machine's timer, received message, external call or result handler that has
 * failed. Such work is <em>parked</em>: it is kept so that it can be retried or discarded. {@link
 * ParkedWork#list} returns these items. Do not implement this interface, because later releases may
 * add methods.
 */
@DoNotInherit
@ApiMayChange
public interface ParkedWorkItem {
  /** Returns the ID of the state machine to which the work belongs. */
  String machineId();

  /**
   * Returns the key with which to retry or discard the item. A timer has the key with which it was
   * started. Other items have generated keys that start with {@code tidemark.}, for example with
   * {@code tidemark.call.} or {@code tidemark.message.}.
   */
  String key();

  /** Returns the type name under which the failing command is stored. */
  String command();

  /**
   * Returns how often the work has failed on the current leader, which is at least once. The
   * attempts of an external call are counted across leaders.
   */
  long attempts();

  /** Returns a human-readable description of the latest failure. */
  String reason();
}
