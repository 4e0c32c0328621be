package io.tidemark.controller;

import static io.tidemark.controller.Refusal.refuse;

import io.tidemark.common.ErrorCode;
import io.tidemark.metadata.Broker;
import io.tidemark.metadata.MetadataImage;
import io.tidemark.protocol.ControllerRequest.AlterPartitionReassignment;
import io.tidemark.protocol.ControllerResponse;
import io.tidemark.protocol.ControllerResponse.Done;
import io.tidemark.protocol.ControllerResponse.Failed;
import io.tidemark.protocol.PartitionId;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import org.pcollections.HashTreePSet;

/**
 * Reassigns all replicas of a broker, or none. It prefers unused racks, then brokers with few
 * replicas.
 */
final class BrokerDrain {
  private BrokerDrain() {}

  static ControllerResponse drain(int id, MetadataBatchBuilder changes) {
    if (!changes.image().brokers().containsKey(id)) {
      return refuse(ErrorCode.BROKER_ID_NOT_REGISTERED, "broker %d is not registered", id);
    }
    MetadataBatchBuilder trial = new MetadataBatchBuilder(changes.image());
    for (PartitionId partition : changes.image().partitionsOn(id)) {
      if (move(partition, id, trial) instanceof Failed failed) {
        return failed;
      }
    }
    trial.records().forEach(changes::add);
    return new Done(ErrorCode.NONE);
  }

  private static ControllerResponse move(
      PartitionId partition, int from, MetadataBatchBuilder changes) {
    MetadataImage image = changes.image();
    List<Integer> target = new ArrayList<>(Assignment.of(image.partition(partition)).target());
    if (!target.contains(from)) {
      return new Done(ErrorCode.NONE);
    }
    List<String> racks =
        target.stream().filter(id -> id != from).map(id -> image.brokers().get(id).rack()).toList();
    Optional<Broker> next =
        image.brokers().values().stream()
            .filter(it -> it.eligible() && !target.contains(it.id()))
            .min(
                Comparator.<Broker, Boolean>comparing(it -> racks.contains(it.rack()))
                    .thenComparingInt(
                        it ->
                            image
                                .assignments()
                                .getOrDefault(it.id(), HashTreePSet.empty())
                                .size()));
    if (next.isEmpty()) {
      return refuse(
          ErrorCode.INVALID_REPLICA_ASSIGNMENT,
          "broker %d cannot be drained: all running brokers have %s already; add a broker first",
          from,
          image.nameOf(partition));
    }
    target.set(target.indexOf(from), next.get().id());
    String topic = image.topicsById().get(partition.topicId()).name();
    return Reassignment.alter(
        new AlterPartitionReassignment(topic, partition.partition(), target), changes);
  }
}
