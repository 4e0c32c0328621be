package io.tidemark.internal.entityjournal.projection;

import io.tidemark.internal.format.FieldReader;
import io.tidemark.internal.format.FieldWriter;
import io.tidemark.internal.record.encoding.NewerFormatException;

/** Identifies one of the {@link ProjectionRecord}s of a projection. */
public sealed interface ProjectionRecordId {
  /** Returns the name in the projection's {@code ProjectionId}, which all its instances share. */
  String name();

  /**
   * The record of one {@code ProjectionId}. It holds the pause flag and, unless the projection
   * reads by slices, the offset.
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
   * The offset of a projection by slices in one journal partition. It does not depend on an
   * instance's key, so the number of instances can change.
   *
   * @param query the projection's query, restricted to the slices of that partition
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

  static void write(FieldWriter out, ProjectionRecordId id) {
    if (id instanceof Instance instance) {
      out.writeVarlong(1).writeString(id.name()).writeString(instance.key());
    } else if (id instanceof Slices slices) {
      ProjectionSource.write(out.writeVarlong(2).writeString(id.name()), slices.query());
    } else {
      out.writeVarlong(3).writeString(id.name());
    }
  }

  static ProjectionRecordId read(FieldReader in) {
    int kind = (int) in.readVarlong();
    return switch (kind) {
      case 1 -> new Instance(in.readString(), in.readString());
      case 2 -> new Slices(in.readString(), (ProjectionSource.Query) ProjectionSource.read(in));
      case 3 -> new Migrated(in.readString());
      default -> throw NewerFormatException.unknownKind("projection record", kind);
    };
  }
}
