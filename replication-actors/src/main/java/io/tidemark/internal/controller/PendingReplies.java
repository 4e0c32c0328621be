package io.tidemark.internal.controller;

import io.tidemark.internal.controller.decision.ControllerEffect;
import io.tidemark.internal.controller.decision.ControllerEffect.Reply;
import io.tidemark.internal.protocol.controller.ControllerResponse;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;

/**
 * Queues the active controller's replies until the metadata records that they depend on are
 * committed. An earlier reply could confirm a change that a controller failover then loses.
 */
final class PendingReplies {
  private final int capacity;
  private final Queue<PendingReply> waiting = new ArrayDeque<>();

  PendingReplies(int capacity) {
    this.capacity = capacity;
  }

  /** A reply that may be sent when the metadata log's high watermark reaches {@code endOffset}. */
  private record PendingReply(long endOffset, Reply reply) {}

  boolean isFull() {
    return waiting.size() >= capacity;
  }

  void add(long endOffset, Reply reply) {
    waiting.add(new PendingReply(endOffset, reply));
  }

  /** Sends the replies whose records are now committed, in the order in which they were queued. */
  void releaseCommitted(long highWatermark, List<ControllerEffect> effects) {
    while (!waiting.isEmpty() && waiting.peek().endOffset() <= highWatermark) {
      effects.add(waiting.remove().reply());
    }
  }

  void failAll(ControllerResponse response, List<ControllerEffect> effects) {
    waiting.forEach(pending -> effects.add(new Reply(pending.reply().token(), response)));
    waiting.clear();
  }
}
