package io.tidemark.cluster.internal.journal;

import io.tidemark.internal.stream.FieldReader;
import io.tidemark.internal.stream.FieldWriter;

/** A property by which a scan selects records. */
public record Term(StreamId.Kind kind, By by, String name) {
  /** The meaning of the name. */
  public enum By {
    ALL,
    TYPE,
    ENTITY,
    TAG
  }

  public static Term all(StreamId.Kind kind) {
    return new Term(kind, By.ALL, "");
  }

  public static Term type(StreamId.Kind kind, String entityType) {
    return new Term(kind, By.TYPE, entityType);
  }

  public static Term entity(StreamId id) {
    return new Term(id.kind(), By.ENTITY, id.persistenceId());
  }

  public static Term tag(StreamId.Kind kind, String tag) {
    return new Term(kind, By.TAG, tag);
  }

  /** The same in each process. Entities are too many for the index, so they have their type's. */
  public int indexKey() {
    return by == By.ENTITY
        ? type(kind, kind.of(name).entityType()).indexKey()
        : 31 * (31 * name.hashCode() + kind.name().hashCode()) + by.name().hashCode();
  }

  static void write(FieldWriter out, Term it) {
    out.text(it.kind.name()).text(it.by.name()).text(it.name);
  }

  static Term read(FieldReader in) {
    return new Term(StreamId.Kind.valueOf(in.text()), By.valueOf(in.text()), in.text());
  }
}
