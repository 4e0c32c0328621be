package io.tidemark.internal.entityjournal;

import io.tidemark.internal.format.FieldReader;
import io.tidemark.internal.format.FieldWriter;

/**
 * A criterion by which a query selects records of the replicated journal: a tag, an entity type,
 * one entity, or all entities. Each replica keeps an index from these keys to offset ranges, so
 * that a query such as {@code eventsByTag} need not read the whole log. To save memory, a single
 * entity is looked up under its entity type.
 */
public record IndexKey(StreamId.Kind kind, Attribute by, String name) {
  /**
   * What a key selects by, and thus whether its name is an entity type, a persistence ID or a tag.
   */
  public enum Attribute {
    ALL,
    TYPE,
    ENTITY,
    TAG
  }

  /** Returns the key that selects the events, snapshots or durable states of all entities. */
  public static IndexKey all(StreamId.Kind kind) {
    return new IndexKey(kind, Attribute.ALL, "");
  }

  public static IndexKey type(StreamId.Kind kind, String entityType) {
    return new IndexKey(kind, Attribute.TYPE, entityType);
  }

  public static IndexKey entity(StreamId id) {
    return new IndexKey(id.kind(), Attribute.ENTITY, id.persistenceId());
  }

  public static IndexKey tag(StreamId.Kind kind, String tag) {
    return new IndexKey(kind, Attribute.TAG, tag);
  }

  /**
   * Returns the hash under which this key is indexed, which is the same in every JVM. A key for one
   * entity has the hash of its entity type, because indexing each entity would take too much
   * memory.
   */
  public int indexHash() {
    if (by == Attribute.ENTITY) {
      return type(kind, kind.of(name).entityType()).indexHash();
    }
    return 31 * (31 * name.hashCode() + kind.name().hashCode()) + by.name().hashCode();
  }

  public static void write(FieldWriter out, IndexKey key) {
    out.writeString(key.kind.name()).writeString(key.by.name()).writeString(key.name);
  }

  public static IndexKey read(FieldReader in) {
    return new IndexKey(
        StreamId.Kind.valueOf(in.readString()),
        Attribute.valueOf(in.readString()),
        in.readString());
  }
}
