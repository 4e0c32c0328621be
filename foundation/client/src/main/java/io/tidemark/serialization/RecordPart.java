package io.tidemark.serialization;

/** Identifies the part of a record that caused a {@link SerializationException}. */
public enum RecordPart {
  /** The record's key. */
  KEY,
  /** The record's value. */
  VALUE
}
