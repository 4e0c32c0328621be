package io.tidemark.testkit.internal.simulation;

import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.TopicName;
import io.tidemark.internal.protocol.metadata.MetadataRecord;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.stream.IntStream;

/**
 * Stands in for the controller in the test kit's simulation. It holds the cluster metadata that all
 * simulated nodes read: one topic per state machine type, and the leader of each partition.
 */
final class ModelTopics {
  final VirtualTime time;
  private MetadataImage image = MetadataImage.EMPTY;

  ModelTopics(VirtualTime time) {
    this.time = time;
  }

  MetadataImage image() {
    return image;
  }

  List<PartitionId> createTopic(String typeName, int partitionCount) {
    UUID id = new UUID(1, image.nextOffset() + 1);
    apply(new MetadataRecord.TopicCreated(TopicName.MACHINES + typeName, id, Map.of()));
    return IntStream.range(0, partitionCount).mapToObj(it -> new PartitionId(id, it)).toList();
  }

  void apply(MetadataRecord record) {
    image = image.apply(image.nextOffset(), record);
  }
}
