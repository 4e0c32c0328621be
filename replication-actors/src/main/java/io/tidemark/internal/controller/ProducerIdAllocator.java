package io.tidemark.internal.controller;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.controller.decision.MetadataBatchBuilder;
import io.tidemark.internal.protocol.controller.ControllerResponse;
import io.tidemark.internal.protocol.controller.ControllerResponse.ProducerIdGiven;
import io.tidemark.internal.protocol.metadata.MetadataRecord.ProducerIdsGiven;
import io.tidemark.internal.record.ProducerIds;

/**
 * Assigns unique IDs to idempotent and transactional producers, on the active controller. It
 * reserves IDs in blocks, so that most requests need no record in the metadata log. A new
 * controller cannot know which IDs of the last block were assigned, so it starts a new block
 * (KIP-730).
 *
 * <p>If all disks were reset to a snapshot, the metadata lacks the latest blocks, whose producers
 * may still run. A leader would take their batches for duplicates of another producer's with the
 * same ID. A controller therefore also skips the IDs that {@link ProducerIds#firstIdAt} sets aside
 * for the time before it became active.
 */
final class ProducerIdAllocator {
  static final int BLOCK_SIZE = 1_000;

  private long nextId;
  private long blockEnd;

  ProducerIdAllocator(long firstUnreservedId, long wallClockMs) {
    nextId = Math.max(firstUnreservedId, ProducerIds.firstIdAt(wallClockMs));
    blockEnd = nextId;
  }

  /**
   * Returns a response with an unused producer ID, after reserving a new block if the current one
   * is used up.
   */
  ControllerResponse allocate(MetadataBatchBuilder changes) {
    if (nextId == blockEnd) {
      // A restore may have advanced the next ID past those that the backup's producers used.
      nextId = Math.max(nextId, changes.image().nextProducerId());
      blockEnd = nextId + BLOCK_SIZE;
      changes.add(new ProducerIdsGiven(blockEnd));
    }
    return new ProducerIdGiven(ErrorCode.NONE, nextId++);
  }
}
