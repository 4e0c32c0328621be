package io.tidemark.internal.protocol.controller;

import io.tidemark.internal.version.SinceFeatureLevel;
import java.time.Duration;

/**
 * One controller's permission to send it a change of the metadata within the next minute. Only the
 * controller that has issued a ticket accepts it, so its age is measured on a single monotonic
 * clock, wherever a request with the ticket has waited.
 *
 * @param epoch the quorum epoch of the controller
 * @param issuedAtNanos how long that controller had been active
 * @param metadataOffset the end of the committed metadata at that time
 */
@SinceFeatureLevel(2)
public record ChangeTicket(int epoch, long issuedAtNanos, long metadataOffset) {
  public static final Duration LIFETIME = Duration.ofMinutes(1);
}
