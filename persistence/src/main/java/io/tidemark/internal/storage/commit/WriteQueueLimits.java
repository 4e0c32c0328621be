package io.tidemark.internal.storage.commit;

import java.time.Duration;

/**
 * Bounds the queue of a {@link JournalWriter}, so that writes fail instead of exhausting memory
 * when the disk is too slow. The values come from {@code tidemark.storage.queue}.
 *
 * @param maxWrites maximum number of queued atomic writes
 * @param maxBytes maximum number of queued bytes; a single larger write is accepted when the queue
 *     is empty
 * @param maxWait how long a write waits for space in a full queue before it fails
 */
public record WriteQueueLimits(int maxWrites, long maxBytes, Duration maxWait) {}
