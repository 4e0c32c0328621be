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
  private final int limit;
  private final Queue<Waiting> waiting = new ArrayDeque<>();

  PendingReplies(int limit) {
    this.limit = limit;
  }

  /**
   * A reply that may be sent when the metadata log's high watermark reaches {@code endOffset}.
   *
   * @param endOffset the answer may be sent when the high watermark reaches this offset
   */
  private record Waiting(long endOffset, Reply reply) {}

  boolean isFull() {
    return waiting.size() >= limit;
  }

  void add(long endOffset, Reply reply) {
    waiting.add(new Waiting(endOffset, reply));
  }

  /** Sends the replies whose records are now committed, in the order in which they were queued. */
  void release(long highWatermark, List<ControllerEffect> effects) {
    while (!waiting.isEmpty() && waiting.peek().endOffset() <= highWatermark) {
      effects.add(waiting.remove().reply());
    }
  }

  void failAll(ControllerResponse response, List<ControllerEffect> effects) {
    waiting.forEach(w -> effects.add(new Reply(w.reply().token(), response)));
    waiting.clear();
  }
}
