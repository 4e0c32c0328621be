package io.tidemark.internal.controller;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.controller.decision.MetadataBatchBuilder;
import io.tidemark.internal.protocol.controller.ControllerResponse;
import io.tidemark.internal.protocol.controller.ControllerResponse.ProducerIdGiven;
import io.tidemark.internal.protocol.metadata.MetadataRecord.ProducerIdsGiven;

/**
 * Assigns producer IDs. It reserves them in blocks, so that most IDs need no record. A new
 * controller starts a new block, and the rest of the old one is never used (KIP-730).
 */
final class ProducerIdAllocator {
  static final int BLOCK = 1_000;

  private long next;
  private long end;

  ProducerIdAllocator(long reserved) {
    next = reserved;
    end = reserved;
  }

  ControllerResponse give(MetadataBatchBuilder changes) {
    if (next == end) {
      // A restore skips the IDs of the backup.
      next = Math.max(next, changes.image().nextProducerId());
      end = next + BLOCK;
      changes.add(new ProducerIdsGiven(end));
    }
    return new ProducerIdGiven(ErrorCode.NONE, next++);
  }
}
