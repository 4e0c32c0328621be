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
 * A broker's coordinators of one kind. There is one for each partition of its topic that the broker
 * leads, and a new one for each leader epoch.
 */
final class CoordinatorSet<Q, A, R extends CoordinatorRecord> {
  private final CoordinatorKind<Q, A, R> kind;
  private final CoordinatorRequestSender calls;
  private final MemoryBudget memory;
  private final Map<Integer, CoordinatorPartition<Q, A, R>> led = new TreeMap<>();

  CoordinatorSet(
      CoordinatorKind<Q, A, R> kind, CoordinatorRequestSender calls, MemoryBudget memory) {
    this.memory = memory;
    this.kind = kind;
    this.calls = calls;
  }

  void imageChanged(MetadataImage before) {
    TopicImage topic = calls.image.topicsByName().get(kind.topic());
    if (topic == null) {
      stop();
      return;
    }
    for (int i = 0; i < topic.partitions(); i++) {
      PartitionId id = new PartitionId(topic.id(), i);
      PartitionState state = calls.image.partition(id);
      boolean leads = state.leader() == calls.self;
      if (led.containsKey(i) && (!leads || led.get(i).epoch() != state.leaderEpoch())) {
        led.remove(i).stop();
      }
      if (leads && !led.containsKey(i)) {
        start(id, state.leaderEpoch());
      }
    }
    led.values().forEach(CoordinatorPartition::restoreChanged);
    if (!led.isEmpty() && before.brokers() != calls.image.brokers()) {
      List<NodeTag> fenced = tagsOf(before, it -> !it.fenced() && hasEnded(it));
      led.values().forEach(replica -> replica.nodesFenced(fenced));
    }
    if (!led.isEmpty() && before.topicsByName() != calls.image.topicsByName()) {
      Map<String, TopicIdAndPartitionCount> topics = topics();
      led.values().forEach(replica -> replica.topicsChanged(topics));
    }
  }

  private void start(PartitionId id, int epoch) {
    CoordinatorPartition<Q, A, R> replica = new CoordinatorPartition<>(id, epoch, kind, calls);
    led.put(id.partition(), replica);
    replica.topicsChanged(topics());
    replica.start(memory);
    replica.nodesFenced(tagsOf(calls.image, RegisteredBroker::fenced));
  }

  /** One new image may contain both the fencing of a broker and its restart. */
  private boolean hasEnded(RegisteredBroker earlier) {
    RegisteredBroker current = calls.image.brokers().get(earlier.id());
    return current == null || current.fenced() || current.epoch() != earlier.epoch();
  }

  /** A replaced broker stays fenced, while its successor may run at the same address. */
  private static List<NodeTag> tagsOf(MetadataImage image, Predicate<RegisteredBroker> isGone) {
    Set<String> addresses = new TreeSet<>();
    image.brokers().values().stream().filter(isGone).forEach(it -> addresses.add(it.address()));
    image.brokers().values().stream()
        .filter(it -> !it.fenced() && !isGone.test(it))
        .forEach(it -> addresses.remove(it.address()));
    return addresses.stream().map(NodeTag::of).toList();
  }

  private Map<String, TopicIdAndPartitionCount> topics() {
    return new OtherTopicsView(calls.image.topicsByName(), kind.topic());
  }

  /** Returns whether the request is for this kind, which then answers it. */
  boolean offer(Request<?> request, Consumer<Response> answer) {
    return kind.route(request, answer, this::asked);
  }

  private void asked(Q request, Consumer<A> answer) {
    TopicImage topic = calls.image.topicsByName().get(kind.topic());
    CoordinatorPartition<Q, A, R> replica =
        topic == null ? null : led.get(kind.partitionOf(request, topic.partitions()));
    if (replica == null) {
      String reason =
          "broker %s is not the coordinator for this id; find the new one, and try again";
      answer.accept(kind.refused(ErrorCode.NOT_COORDINATOR, reason.formatted(calls.self)));
    } else {
      replica.asked(request, answer);
    }
  }

  /**
   * A coordinator that has stopped restarts in the same epoch. It finds out the results of its
   * writes by reading the log.
   */
  void timePassed() {
    for (CoordinatorPartition<Q, A, R> replica : List.copyOf(led.values())) {
      if (replica.isDueForRestart()) {
        // No warning, because an orderly stop also causes this by failing a write in flight.
        calls.report(
            false,
            "Coordinator for %s-%s restarted in epoch %s",
            kind.topic(),
            replica.id().partition(),
            replica.epoch());
        start(replica.id(), replica.epoch());
      } else {
        replica.timePassed();
      }
    }
  }

  boolean isIdle() {
    return led.isEmpty();
  }

  void stop() {
    led.values().forEach(CoordinatorPartition::stop);
    led.clear();
  }
}
