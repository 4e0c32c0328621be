package io.tidemark.client;

import akka.annotation.DoNotInherit;
import io.tidemark.common.PartitionDescription;
import java.util.List;
import java.util.Map;
import java.util.UUID;

/**
 * A snapshot of an existing topic, together with the brokers that were registered at that moment.
 * It comes from one broker's metadata, which can lag behind the controller's.
 */
@DoNotInherit
public interface TopicDescription {
  /** Returns the topic's name. */
  String topic();

  /** Returns the topic's ID. A topic that is deleted and created again gets a new ID. */
  UUID topicId();

  /** Returns the partitions, indexed by partition number. */
  List<PartitionDescription> partitions();

  /** Returns the {@code host:port} of every registered broker in the cluster, by broker ID. */
  Map<Integer, String> brokers();

  /** Returns the IDs of the brokers that the controller regards as available. */
  List<Integer> unfenced();

  /** Returns the broker ID of the active controller, or -1 if it is unknown. */
  int controllerId();
}
