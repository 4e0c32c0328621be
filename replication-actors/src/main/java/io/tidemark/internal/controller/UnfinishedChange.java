package io.tidemark.internal.controller;

import io.tidemark.internal.controller.decision.ControllerEffect.Reply;
import io.tidemark.internal.controller.decision.ControllerInput;
import io.tidemark.internal.controller.decision.ControllerInput.LocalDecision;
import io.tidemark.internal.controller.decision.ControllerInput.RequestReceived;
import io.tidemark.internal.controller.decision.MetadataBatchBuilder;
import io.tidemark.internal.controller.decision.MetadataBatchBuilder.Step;
import io.tidemark.internal.protocol.controller.ControllerRequest.ConfirmSession;
import io.tidemark.internal.protocol.controller.ControllerRequest.Heartbeat;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import org.jspecify.annotations.Nullable;

/**
 * Holds what remains of a change that takes several batches, such as the elections after a broker
 * with thousands of partitions has been fenced, and the requests that wait for its end. The next
 * batch is written when the previous one is committed, so the quorum's fetches are served in
 * between.
 *
 * <p>Invariant: no other decision about partitions falls between the batches of a change. The
 * outcome is therefore the same as if the change were atomic, and only the brokers see the states
 * in between. To them, the later partitions just change a little later.
 */
final class UnfinishedChange {
  private final int maxPostponed;
  private final Queue<ControllerInput> postponed = new ArrayDeque<>();
  private List<Step> steps = List.of();

  /** The reply to the request that has caused the change, if any. */
  private @Nullable Reply reply;

  /** The end of the records that must be committed before the work continues. */
  private long endOffset;

  UnfinishedChange(int maxPostponed) {
    this.maxPostponed = maxPostponed;
  }

  /** Returns whether steps of a change are still to be run. */
  boolean exists() {
    return !steps.isEmpty();
  }

  /**
   * Returns whether steps or earlier requests are waiting, so that a new decision must wait too.
   */
  boolean isPostponing() {
    return exists() || !postponed.isEmpty();
  }

  /** Keeps the steps that did not fit into a batch, which ends at this offset. */
  void keepSteps(List<Step> remaining, long batchEndOffset) {
    if (exists()) {
      throw new IllegalStateException("a large change begins before the previous one has ended");
    }
    steps = remaining;
    endOffset = batchEndOffset;
  }

  /** Adds the remaining steps to the next batch, which again leaves over those that do not fit. */
  void moveStepsTo(MetadataBatchBuilder batch) {
    List<Step> remaining = steps;
    steps = List.of();
    remaining.forEach(batch::addStep);
  }

  /** Returns whether steps or postponed requests are waiting, and the last batch is committed. */
  boolean isReadyToContinue(long highWatermark) {
    return isPostponing() && highWatermark >= endOffset;
  }

  void holdReply(Reply heldReply) {
    reply = heldReply;
  }

  /** Removes and returns the reply that was held until the end of the change, or null. */
  @Nullable Reply pollReply() {
    Reply held = reply;
    reply = null;
    return held;
  }

  /**
   * Returns whether this request must wait for the change, or behind requests that have waited.
   * Sessions and leases are renewed meanwhile, because they would otherwise expire.
   */
  boolean mustPostpone(ControllerInput input) {
    boolean mayChangePartitions =
        input instanceof LocalDecision
            || (input instanceof RequestReceived received
                && !(received.request() instanceof Heartbeat)
                && !(received.request() instanceof ConfirmSession));
    return mayChangePartitions && isPostponing();
  }

  /** Queues a request, or returns false if too many are waiting. */
  boolean tryPostpone(ControllerInput request) {
    return postponed.size() < maxPostponed && postponed.add(request);
  }

  /** Removes and returns the oldest postponed request, or null if none may be handled now. */
  @Nullable ControllerInput pollPostponed() {
    return exists() ? null : postponed.poll();
  }

  /** Returns the tokens of all requests that are waiting here for a response. */
  List<Long> waitingTokens() {
    List<Long> tokens = new ArrayList<>();
    if (reply != null) {
      tokens.add(reply.token());
    }
    postponed.forEach(request -> tokens.add(tokenOf(request)));
    return tokens;
  }

  static long tokenOf(ControllerInput request) {
    return request instanceof RequestReceived received
        ? received.token()
        : ((LocalDecision) request).token();
  }
}
