package io.tidemark.projection.internal;

import akka.actor.typed.ActorSystem;
import akka.projection.MergeableOffset;
import akka.projection.ProjectionId;
import akka.projection.internal.OffsetSerialization;
import io.tidemark.internal.entityjournal.projection.ProjectionRecord.SerializedOffset;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import scala.collection.immutable.Map$;
import scala.jdk.javaapi.CollectionConverters;

/**
 * Serializes the offset of any source in the same way as Akka's offset stores do, so that a journal
 * migration can copy offsets from their tables.
 */
final class OffsetSerializer {
  /**
   * A placeholder for the ID that Akka requires, which does not affect how an offset is serialized.
   */
  private static final ProjectionId ANY_ID = ProjectionId.of("any", "any");

  private final OffsetSerialization serialization;

  OffsetSerializer(ActorSystem<?> system) {
    this.serialization = new OffsetSerialization(system);
  }

  /**
   * Returns what to store in place of an older offset. A {@code MergeableOffset} keeps the older
   * entries whose keys it lacks.
   */
  List<SerializedOffset> serialize(Object offset, List<SerializedOffset> older) {
    if (!(offset instanceof MergeableOffset<?> mergeable)) {
      return List.of(serializeEntry("", offset));
    }
    Map<String, SerializedOffset> entries = new TreeMap<>();
    older.stream().filter(it -> !it.key().isEmpty()).forEach(it -> entries.put(it.key(), it));
    CollectionConverters.asJava(mergeable.entries())
        .forEach((key, value) -> entries.put(key, serializeEntry(key, value)));
    return List.copyOf(entries.values());
  }

  Optional<Object> deserialize(List<SerializedOffset> entries) {
    if (entries.isEmpty()) {
      return Optional.empty();
    }
    if (entries.get(0).key().isEmpty()) {
      return Optional.of(deserializeEntry(entries.get(0)));
    }
    Map<String, Object> values = new TreeMap<>();
    entries.forEach(entry -> values.put(entry.key(), deserializeEntry(entry)));
    return Optional.of(
        new MergeableOffset<>(Map$.MODULE$.from(CollectionConverters.asScala(values))));
  }

  private SerializedOffset serializeEntry(String key, Object value) {
    var stored =
        (OffsetSerialization.SingleOffset)
            serialization.toStorageRepresentation(ANY_ID, value, false);
    return new SerializedOffset(key, stored.manifest(), stored.offsetStr());
  }

  private Object deserializeEntry(SerializedOffset entry) {
    return serialization.fromStorageRepresentation(entry.value(), entry.manifest());
  }
}
