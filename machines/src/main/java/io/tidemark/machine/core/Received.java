package io.tidemark.machine.core;

import java.util.UUID;

/**
 * A message at its receiver.
 *
 * @param type of the sending machine
 * @param asker see {@link Result#askerOf}
 */
public record Received(String type, long asker, Envelope envelope) {
  /** Returns whether it is a result for which another topic has asked. */
  boolean isStray(UUID topic) {
    Payload command = envelope.payload();
    return Result.isOne(command)
        && CallFailure.parsed(() -> Result.askerIn(command)) != Result.askerOf(topic);
  }
}
