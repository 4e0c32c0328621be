package io.tidemark.internal.protocol.group;

import io.tidemark.internal.version.SinceFeatureLevel;
import java.util.UUID;

/**
 * One group coordinator's permission to send it an administrative change within the next minute.
 * Only that coordinator accepts the ticket, so its age is measured on a single monotonic clock.
 *
 * @param changeId the random ID that all copies of the change share
 * @param coordinatorOffset the offset of the coordinator's first record, which identifies it
 * @param issuedAtNanos how long that coordinator had been active
 */
@SinceFeatureLevel(value = 2, ignorable = true)
public record GroupChangeTicket(UUID changeId, long coordinatorOffset, long issuedAtNanos) {}
