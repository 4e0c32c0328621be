package io.tidemark.internal.journal.commit;

import java.time.Duration;

/**
 * Limits of a writer's queue.
 *
 * @param entries maximum number of queued atomic writes
 * @param bytes maximum number of queued bytes; a single larger write is accepted when the queue is
 *     empty
 * @param maxWait how long a write waits for space in a full queue before it fails
 */
public record WriteQueueLimits(int entries, long bytes, Duration maxWait) {}
