package io.tidemark.migration.internal.journal;

import io.tidemark.client.ConsumerRecord;
import io.tidemark.client.GroupDescription;
import io.tidemark.internal.entityjournal.JournalRecord;
import io.tidemark.internal.entityjournal.JournalTopic;
import io.tidemark.internal.entityjournal.StreamId;
import io.tidemark.internal.entityjournal.state.JournalState;
import io.tidemark.internal.protocol.group.GroupRequestRules;
import io.tidemark.internal.readers.ReaderId;
import io.tidemark.internal.readers.Registration;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * Determines whether the outboxes of a Tidemark journal have published all their events, before the
 * application migrates to another journal.
 *
 * <p>Their offsets mean nothing in the new journal, so any unpublished event would be skipped.
 * While the migration scans the journal's topic, this class collects the outboxes and the position
 * of each entity's last event. It then compares those positions with the committed offsets.
 */
public final class OutboxOffsets {
  /** Distinguishes the names of outboxes from those of projections. */
  public static final String NAME_PREFIX = ReaderId.OUTBOX_PREFIX;

  private record PartitionOffset(int partition, long offset) {}

  private final Map<StreamId, PartitionOffset> lastEvents = new HashMap<>();
  private final Set<String> outboxes = new HashSet<>();

  /**
   * Updates the known outboxes and the entities' last event positions from one record of the
   * journal's topic.
   */
  void applyRecord(ConsumerRecord<ByteBuffer, ByteBuffer> record) {
    StreamId stream = StreamId.parse(record.key());
    ByteBuffer bytes = record.value();
    if (stream == null) {
      Registration reader = JournalState.registrationIn(record.headers());
      if (reader != null && reader.status() == Registration.Status.RETIRED) {
        outboxes.remove(reader.id().name());
      } else if (reader != null && reader.id().name().startsWith(NAME_PREFIX)) {
        outboxes.add(reader.id().name());
      }
    } else if (bytes != null && stream.kind() == StreamId.Kind.EVENTS) {
      // A later tombstone changes nothing, because an outbox also publishes purged events.
      JournalRecord value = JournalRecord.decodeLeadingFields(bytes);
      if (value instanceof JournalRecord.Events
          || value instanceof JournalRecord.LargeValueCommit) {
        lastEvents.put(stream, new PartitionOffset(record.partition(), record.offset()));
      }
    }
  }

  /** Returns, by name, whether each outbox has published all its events. */
  Map<String, Boolean> checkCaughtUp(
      JournalTopic journal,
      Predicate<String> isCopied,
      Function<String, GroupDescription> describeGroup) {
    lastEvents.keySet().removeIf(it -> !isCopied.test(it.persistenceId()));
    Map<String, Boolean> caughtUpByName = new TreeMap<>();
    for (String outbox : outboxes) {
      String name = journal.outboxName(outbox.substring(NAME_PREFIX.length()));
      // An outbox's offset also advances past other entity types, so no filter by type is needed.
      Map<Integer, Long> committedOffsets = new HashMap<>();
      describeGroup
          .apply(GroupRequestRules.OUTBOX_PREFIX + name)
          .partitions()
          .forEach((partition, it) -> committedOffsets.put(partition.partition(), it.committed()));
      caughtUpByName.put(
          NAME_PREFIX + name,
          lastEvents.values().stream()
              .allMatch(it -> it.offset() < committedOffsets.getOrDefault(it.partition(), 0L)));
    }
    return caughtUpByName;
  }
}
