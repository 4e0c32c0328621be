package io.tidemark.internal.coordinator;

import io.tidemark.internal.clock.AgreedTime;
import io.tidemark.internal.memory.MemoryBudget;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.protocol.Request;
import io.tidemark.internal.protocol.Response;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;

/**
 * Runs all group and transaction coordinators of one broker. It starts and stops them as the broker
 * gains and loses the leadership of their internal topics' partitions, and routes each request to
 * the responsible coordinator. All I/O is returned as effects, so the same code runs in an actor
 * and in the simulator.
 */
public final class CoordinatorRuntime implements CoordinatorCore {
  private static final int TICK_MS = 50;

  private final CoordinatorRequestSender sender;
  private final List<CoordinatorKind<?, ?, ?>> kinds;
  private final List<CoordinatorSet<?, ?, ?>> sets = new ArrayList<>();

  /** Creates a runtime that charges its coordinators' state to the given memory budget. */
  public CoordinatorRuntime(
      int self, List<CoordinatorKind<?, ?, ?>> kinds, long firstRequestId, MemoryBudget memory) {
    List<String> topics = kinds.stream().map(CoordinatorKind::topic).toList();
    if (Set.copyOf(topics).size() < topics.size()) {
      throw new IllegalArgumentException("each kind of coordinator needs its own topic: " + topics);
    }
    this.kinds = List.copyOf(kinds);
    this.sender = new CoordinatorRequestSender(self, kinds, firstRequestId);
    kinds.forEach(kind -> sets.add(new CoordinatorSet<>(kind, sender, memory)));
  }

  @Override
  public CoordinatorRuntime atTime(long nowNanos, AgreedTime time) {
    sender.beginInput(nowNanos, time);
    return this;
  }

  /**
   * Applies new metadata. An older image, which a restarted quorum member may replay, is ignored
   * because recently created topics would appear to be deleted.
   */
  @Override
  public List<CoordinatorRuntimeEffect> handleMetadataChange(MetadataImage image) {
    MetadataImage before = sender.image();
    if (image.nextOffset() >= before.nextOffset()) {
      sender.updateImage(image);
      sets.forEach(set -> set.handleMetadataChange(before));
      sender.retryOrExpireRequests();
    }
    return sender.drainEffects();
  }

  /**
   * Handles a request for a coordinator of this broker, or forwards it to the responsible broker if
   * its kind provides a {@link CoordinatorKind#forwardingFunction}.
   *
   * @param callback called exactly once, with the response
   * @throws IllegalArgumentException if no kind of coordinator handles the request
   */
  @Override
  public List<CoordinatorRuntimeEffect> handleRequest(
      Request<?> request, Consumer<Response> callback) {
    for (CoordinatorSet<?, ?, ?> set : sets) {
      if (set.tryHandleRequest(request, callback)) {
        return sender.drainEffects();
      }
    }
    if (kinds.stream().allMatch(kind -> kind.forwardingFunction(request).isEmpty())) {
      throw new IllegalArgumentException("no coordinator handles " + request);
    }
    sender.sendWithRetries(request, callback::accept);
    return sender.drainEffects();
  }

  @Override
  public List<CoordinatorRuntimeEffect> handleResponse(long requestId, Response response) {
    sender.handleResponse(requestId, response);
    return sender.drainEffects();
  }

  @Override
  public List<CoordinatorRuntimeEffect> handleTimePassed() {
    sender.retryOrExpireRequests();
    sets.forEach(CoordinatorSet::handleTimePassed);
    return sender.drainEffects();
  }

  @Override
  public int tickMs() {
    return isIdle() ? 0 : TICK_MS;
  }

  public boolean isIdle() {
    return sender.isIdle() && sets.stream().allMatch(CoordinatorSet::isIdle);
  }

  /**
   * Stops all coordinators and rejects the pending requests, including those forwarded to other
   * brokers.
   */
  @Override
  public void stop() {
    sets.forEach(CoordinatorSet::stop);
    sender.failAll();
  }
}
