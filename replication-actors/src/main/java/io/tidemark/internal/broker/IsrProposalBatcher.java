package io.tidemark.internal.broker;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.controller.ControllerRequest.AlterPartition;
import io.tidemark.internal.protocol.controller.ControllerRequest.AlterPartitions;
import io.tidemark.internal.protocol.controller.ControllerResponse;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Combines the ISR changes that a broker's partition leaders propose into batched AlterPartition
 * requests to the controller, as Kafka's brokers do (KIP-497). When a node returns, thousands of
 * partitions may propose a change at once, and separate requests would flood the controller.
 *
 * <p>Invariants: at most one batch is in flight, and only the newest proposal of each partition
 * waits for the next batch. A slow controller therefore receives larger requests rather than more
 * requests.
 */
final class IsrProposalBatcher {
  /**
   * The limit on waiting proposals, which exceeds the number of partitions that a broker can lead.
   */
  private static final int MAX_WAITING = 20_000;

  private static final ControllerResponse REPLACED =
      new ControllerResponse.Failed(
          ErrorCode.REQUEST_TIMED_OUT,
          "a later proposal has replaced this one; it is unknown whether this one was accepted");
  private static final ControllerResponse FULL =
      new ControllerResponse.Failed(
          ErrorCode.REQUEST_TIMED_OUT,
          MAX_WAITING + " proposals are already waiting for the controller; try again later");

  private record Proposal(long token, AlterPartition request) {}

  private final Map<PartitionId, Proposal> waiting = new LinkedHashMap<>();
  private final Map<PartitionId, Proposal> inFlight = new LinkedHashMap<>();

  /**
   * Queues a proposal. A retry of the proposal in flight is not sent again, but takes over its
   * response.
   */
  void add(long token, AlterPartition request, List<BrokerEffect> effects) {
    if (waiting.size() >= MAX_WAITING) {
      effects.add(new BrokerEffect.Respond(token, FULL));
      return;
    }
    Proposal sent = inFlight.get(request.partition());
    boolean isRepeated = sent != null && sent.request().equals(request);
    Proposal older =
        (isRepeated ? inFlight : waiting).put(request.partition(), new Proposal(token, request));
    if (older != null) {
      effects.add(new BrokerEffect.Respond(older.token(), REPLACED));
    }
  }

  /**
   * Returns the batch to send now, if any. No further batch follows until its response is reported.
   */
  Optional<AlterPartitions> nextBatch() {
    if (!inFlight.isEmpty() || waiting.isEmpty()) {
      return Optional.empty();
    }
    Iterator<Proposal> oldest = waiting.values().iterator();
    while (oldest.hasNext() && inFlight.size() < AlterPartitions.MAX_PROPOSALS) {
      Proposal next = oldest.next();
      oldest.remove();
      inFlight.put(next.request().partition(), next);
    }
    return Optional.of(
        new AlterPartitions(inFlight.values().stream().map(Proposal::request).toList()));
  }

  /**
   * Distributes the controller's response. If the whole batch has failed, every proposal gets that
   * error.
   */
  void handleResponse(ControllerResponse response, List<BrokerEffect> effects) {
    int index = 0;
    for (Proposal proposal : inFlight.values()) {
      ControllerResponse partitionResponse =
          response instanceof ControllerResponse.PartitionsAltered batchResponse
              ? batchResponse.answers().get(index++)
              : response;
      effects.add(new BrokerEffect.Respond(proposal.token(), partitionResponse));
    }
    inFlight.clear();
  }
}
