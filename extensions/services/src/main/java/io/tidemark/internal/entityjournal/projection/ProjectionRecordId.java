package io.tidemark.internal.entityjournal.projection;

import com.fasterxml.jackson.annotation.JsonSubTypes;
import com.fasterxml.jackson.annotation.JsonTypeInfo;

/**
 * Identifies one of the {@link ProjectionRecord}s in which a projection's offsets and pause flags
 * are stored. A projection has several, so that its offsets stay valid when its instances change.
 */
@JsonTypeInfo(use = JsonTypeInfo.Id.NAME)
@JsonSubTypes({
  @JsonSubTypes.Type(value = ProjectionRecordId.Instance.class, name = "instance"),
  @JsonSubTypes.Type(value = ProjectionRecordId.Slices.class, name = "slices"),
  @JsonSubTypes.Type(value = ProjectionRecordId.Migrated.class, name = "migrated")
})
public sealed interface ProjectionRecordId {
  /** Returns the name in the projection's {@code ProjectionId}, which all its instances share. */
  String name();

  /**
   * The record of one {@code ProjectionId}. It holds the pause flag and, unless the projection
   * reads a live query of the replicated journal, the offset.
   */
  record Instance(String name, String key) implements ProjectionRecordId {
    /**
     * Returns the text that identifies this instance in errors and, while it keeps failing, in the
     * cluster's status.
     */
    public String describe() {
      return descriptionPrefix(name) + key + "')";
    }

    /** Returns how the descriptions of all instances of a projection begin. */
    public static String descriptionPrefix(String name) {
      return "Projection '" + name + "' (key '";
    }
  }

  /**
   * The offset of a projection by slices in one journal partition, or of a projection by tag in all
   * partitions. It does not depend on an instance's key, so the number of instances can change.
   *
   * @param query the projection's query, restricted to the slices that the record tracks
   */
  record Slices(String name, ProjectionSource.Query query) implements ProjectionRecordId {}

  /**
   * Where the instances of a projection begin after a journal migration. Every instance reads this
   * record when it starts, so it also marks a retired name.
   */
  record Migrated(String name) implements ProjectionRecordId {}

  /**
   * Returns a text that is unique to this record. It becomes part of the persistence ID of the
   * durable state that stores the record.
   */
  default String path() {
    // Names and keys may contain any character, so the length keeps different IDs apart.
    String prefix = name().length() + ":" + name();
    if (this instanceof Instance instance) {
      return prefix + "/key/" + instance.key();
    }
    if (this instanceof Slices slices) {
      ProjectionSource.Query query = slices.query();
      return "%s/slices/%s/%s/%s%s"
          .formatted(
              prefix,
              query.minSlice(),
              query.journal().topic(),
              query.selection().kind().prefix(),
              query.selection().name());
    }
    return prefix + "/migrated";
  }
}
