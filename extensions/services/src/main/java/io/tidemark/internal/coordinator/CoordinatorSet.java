package io.tidemark.internal.coordinator;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.memory.MemoryBudget;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.metadata.RegisteredBroker;
import io.tidemark.internal.metadata.TopicImage;
import io.tidemark.internal.protocol.NodeTag;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.Request;
import io.tidemark.internal.protocol.Response;
import io.tidemark.internal.protocol.metadata.PartitionState;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.Predicate;

/**
 * Starts and stops a broker's coordinators of one kind (consumer groups or transactions) as the
 * cluster metadata changes. One coordinator runs for each partition of the kind's internal topic
 * that this broker leads. Each leader epoch gets a new coordinator, because another broker may have
 * changed the state in between.
 */
final class CoordinatorSet<Q, A, R extends CoordinatorRecord> {
  private final CoordinatorKind<Q, A, R> kind;
  private final CoordinatorRequestSender sender;
  private final MemoryBudget memory;
  private final Map<Integer, CoordinatorPartition<Q, A, R>> coordinators = new TreeMap<>();

  CoordinatorSet(
      CoordinatorKind<Q, A, R> kind, CoordinatorRequestSender sender, MemoryBudget memory) {
    this.memory = memory;
    this.kind = kind;
    this.sender = sender;
  }

  /**
   * Starts and stops coordinators to match the new metadata, and tells them which nodes have been
   * fenced and which topics exist.
   */
  void handleMetadataChange(MetadataImage previousImage) {
    TopicImage topic = sender.image().topicsByName().get(kind.topic());
    if (topic == null) {
      stop();
      return;
    }
    for (int i = 0; i < topic.partitions(); i++) {
      PartitionId id = new PartitionId(topic.id(), i);
      PartitionState state = sender.image().requirePartition(id);
      boolean leads = state.leader() == sender.self;
      CoordinatorPartition<Q, A, R> running = coordinators.get(i);
      if (running != null && (!leads || running.epoch() != state.leaderEpoch())) {
        coordinators.remove(i);
        running.stop();
      }
      if (leads && !coordinators.containsKey(i)) {
        start(id, state.leaderEpoch());
      }
    }
    coordinators.values().forEach(CoordinatorPartition::handleRestoreChange);
    if (!coordinators.isEmpty() && previousImage.brokers() != sender.image().brokers()) {
      List<NodeTag> fenced =
          tagsOf(previousImage, broker -> !broker.fenced() && hasSessionEnded(broker));
      coordinators.values().forEach(coordinator -> coordinator.handleNodesFenced(fenced));
    }
    if (!coordinators.isEmpty() && previousImage.topicsByName() != sender.image().topicsByName()) {
      Map<String, TopicIdAndPartitionCount> topics = topics();
      coordinators.values().forEach(coordinator -> coordinator.handleTopicsChanged(topics));
    }
  }

  private void start(PartitionId id, int epoch) {
    CoordinatorPartition<Q, A, R> coordinator = new CoordinatorPartition<>(id, epoch, kind, sender);
    coordinators.put(id.partition(), coordinator);
    coordinator.handleTopicsChanged(topics());
    coordinator.start(memory);
    coordinator.handleNodesFenced(tagsOf(sender.image(), RegisteredBroker::fenced));
  }

  /**
   * Returns whether the broker has since been fenced, unregistered or restarted. The epoch is
   * compared because a single metadata update can contain both the fencing and the restart.
   */
  private boolean hasSessionEnded(RegisteredBroker earlier) {
    RegisteredBroker current = sender.image().brokers().get(earlier.id());
    return current == null || current.fenced() || current.epoch() != earlier.epoch();
  }

  /**
   * Returns the tags for the addresses of the brokers that are gone. An address that a live broker
   * now uses is skipped, so that the clients on a replacement node are not treated as dead.
   */
  private static List<NodeTag> tagsOf(MetadataImage image, Predicate<RegisteredBroker> isGone) {
    Set<String> addresses = new TreeSet<>();
    image.brokers().values().stream()
        .filter(isGone)
        .forEach(broker -> addresses.add(broker.address()));
    image.brokers().values().stream()
        .filter(broker -> !broker.fenced() && !isGone.test(broker))
        .forEach(broker -> addresses.remove(broker.address()));
    return addresses.stream().map(NodeTag::of).toList();
  }

  private Map<String, TopicIdAndPartitionCount> topics() {
    return new OtherTopicsView(sender.image().topicsByName(), kind.topic());
  }

  /** Handles a request if it is meant for this kind of coordinator, and returns whether it is. */
  boolean tryHandleRequest(Request<?> request, Consumer<Response> callback) {
    return kind.route(request, callback, this::handleRequest);
  }

  private void handleRequest(Q request, Consumer<A> callback) {
    TopicImage topic = sender.image().topicsByName().get(kind.topic());
    CoordinatorPartition<Q, A, R> coordinator =
        topic == null ? null : coordinators.get(kind.partitionOf(request, topic.partitions()));
    if (coordinator == null) {
      String reason =
          "broker %s is not the coordinator for this id; find the new one, and try again";
      callback.accept(kind.errorResponse(ErrorCode.NOT_COORDINATOR, reason.formatted(sender.self)));
    } else {
      coordinator.handleRequest(request, callback);
    }
  }

  /**
   * Passes a tick to the coordinators, and restarts stopped ones in the same leader epoch. A
   * restarted coordinator learns the outcome of earlier writes by replaying the log.
   */
  void handleTimePassed() {
    for (CoordinatorPartition<Q, A, R> coordinator : List.copyOf(coordinators.values())) {
      if (coordinator.isDueForRestart()) {
        // This is not a warning, because a graceful shutdown can also cause it by failing a write
        // in flight.
        sender.info(
            "Coordinator for %s-%s restarted in epoch %s",
            kind.topic(), coordinator.id().partition(), coordinator.epoch());
        start(coordinator.id(), coordinator.epoch());
      } else {
        coordinator.handleTimePassed();
      }
    }
  }

  boolean isIdle() {
    return coordinators.isEmpty();
  }

  void stop() {
    coordinators.values().forEach(CoordinatorPartition::stop);
    coordinators.clear();
  }
}
