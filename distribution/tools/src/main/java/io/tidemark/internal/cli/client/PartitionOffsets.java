package io.tidemark.internal.cli.client;

import static io.tidemark.internal.cli.client.ClusterConnection.await;

import io.tidemark.client.PartitionReader;
import io.tidemark.client.StartPosition;
import io.tidemark.client.TidemarkClient;
import io.tidemark.client.TopicPartition;

/** Asks a partition's leader for the offset that a position stands for. */
public final class PartitionOffsets {
  private PartitionOffsets() {}

  /**
   * Returns the offset of the first record at or after the position, or the partition's end.
   *
   * @throws IllegalArgumentException if the position is an offset outside of the log
   */
  public static long resolve(
      TidemarkClient client, TopicPartition partition, StartPosition position) {
    PartitionReader reader = await(client.reader(partition.topic(), partition.partition()));
    try {
      return switch (position) {
        case StartPosition.Earliest _, StartPosition.Uncommitted _ -> await(reader.earliest());
        case StartPosition.Latest _ -> await(reader.latest());
        case StartPosition.Since since -> {
          // The end comes first, so that a record that arrives in between is not skipped.
          long end = await(reader.latest());
          yield await(reader.firstSince(since.time())).orElse(end);
        }
        case StartPosition.At at -> requireInLog(reader, partition, at.offset());
      };
    } finally {
      reader.stop();
    }
  }

  private static long requireInLog(PartitionReader reader, TopicPartition partition, long offset) {
    long start = await(reader.earliest());
    long end = await(reader.latest());
    if (offset < start || offset > end) {
      throw new IllegalArgumentException(
          "offset %s is not in partition %s, which starts at %s and ends at %s"
              .formatted(offset, partition, start, end));
    }
    return offset;
  }
}
