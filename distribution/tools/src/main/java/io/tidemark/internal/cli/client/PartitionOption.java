package io.tidemark.internal.cli.client;

import io.tidemark.client.StartPosition;
import io.tidemark.client.TopicDescription;
import io.tidemark.client.TopicPartition;
import java.util.List;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The option that restricts a command to one partition of a topic. */
public final class PartitionOption {
  @Option(
      names = "--partition",
      paramLabel = "NUMBER",
      description = "Only this partition (default: all).")
  private @Nullable Integer partition;

  public boolean isGiven() {
    return partition != null;
  }

  /**
   * Returns the selected partitions of the topic.
   *
   * @throws IllegalArgumentException if the partition does not exist, or if the position is an
   *     offset and would apply to several partitions, in which it means unrelated records
   */
  public List<TopicPartition> select(TopicDescription topic, StartPosition position) {
    int count = topic.partitions().size();
    if (partition == null) {
      if (position instanceof StartPosition.At && count > 1) {
        throw new IllegalArgumentException(
            "an offset belongs to one partition, but topic '%s' has %s; add --partition"
                .formatted(topic.topic(), count));
      }
      return IntStream.range(0, count)
          .mapToObj(it -> new TopicPartition(topic.topic(), it))
          .toList();
    }
    if (partition < 0 || partition >= count) {
      throw new IllegalArgumentException(
          "--partition %s; topic '%s' has the partitions 0 to %s"
              .formatted(partition, topic.topic(), count - 1));
    }
    return List.of(new TopicPartition(topic.topic(), partition));
  }
}
