package io.tidemark.serialization;

/** A record's key or value. */
public enum RecordPart {
  KEY,
  VALUE
}
