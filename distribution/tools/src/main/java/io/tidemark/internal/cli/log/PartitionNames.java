package io.tidemark.internal.cli.log;

import io.tidemark.internal.inspect.StorageInspection;
import io.tidemark.internal.metadata.MetadataRecordCodec;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.metadata.MetadataRecord.TopicCreated;
import io.tidemark.internal.record.CorruptRecordException;
import io.tidemark.internal.record.Record;
import io.tidemark.internal.record.RecordBatch;
import io.tidemark.internal.record.encoding.NewerFormatException;
import java.io.IOException;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Translates the persistence IDs of partition logs into names such as {@code orders-0}, for the
 * output of {@code tidemark log}. A persistence ID contains only the topic's UUID, so this class
 * reads the topic names from the cluster metadata log in the same storage directory.
 */
final class PartitionNames {
  private static final Pattern REPLICA_PERSISTENCE_ID =
      Pattern.compile("([0-9a-f-]{36})-([0-9]{1,9})@[0-9]+");
  private static final String METADATA = "cluster metadata";

  private final Map<UUID, String> topicNames = new HashMap<>();

  /**
   * Reads the topic names. If the metadata log is corrupt or has a newer format, it returns the
   * names found up to that point.
   */
  static PartitionNames readFrom(StorageInspection storage) throws IOException {
    PartitionNames names = new PartitionNames();
    for (String id : storage.persistenceIds()) {
      if (id.startsWith(PartitionId.METADATA + "@")) {
        try {
          storage.forEachBatch(id, names::collectTopicNames);
        } catch (CorruptRecordException | NewerFormatException e) {
          return names;
        }
      }
    }
    return names;
  }

  /**
   * Collects topic names from a metadata batch. It skips the rest of the batch at a record that is
   * corrupt or from a later release, because the names are only a convenience.
   */
  private void collectTopicNames(RecordBatch batch) {
    if (batch.isControl()) {
      return;
    }
    try {
      for (Record record : batch.records()) {
        byte[] bytes = new byte[record.requireValue().remaining()];
        record.requireValue().duplicate().get(bytes);
        if (MetadataRecordCodec.decode(bytes) instanceof TopicCreated topic) {
          topicNames.put(topic.topicId(), topic.name());
        }
      }
    } catch (CorruptRecordException | IllegalArgumentException e) {
      return;
    }
  }

  /** Returns the name of the log's topic, or empty if it has none or the name is unknown. */
  Optional<String> topicOf(String persistenceId) {
    Matcher replica = REPLICA_PERSISTENCE_ID.matcher(persistenceId);
    return replica.matches()
        ? Optional.ofNullable(topicNames.get(UUID.fromString(replica.group(1))))
        : Optional.empty();
  }

  /**
   * Returns a name such as {@code orders-0}, or empty if the log is not a partition's or its topic
   * is unknown.
   */
  Optional<String> nameOf(String persistenceId) {
    Matcher replica = REPLICA_PERSISTENCE_ID.matcher(persistenceId);
    if (!replica.matches()) {
      return Optional.empty();
    }
    UUID topic = UUID.fromString(replica.group(1));
    return topic.equals(PartitionId.METADATA.topicId())
        ? Optional.of(METADATA)
        : Optional.ofNullable(topicNames.get(topic)).map(name -> name + "-" + replica.group(2));
  }
}
