package io.tidemark.internal.storage.check;

import java.nio.file.Path;

/**
 * Says where a check of the journal's files found missing, unreadable or inconsistent data.
 *
 * @param position bytes from the start of the file
 * @param sequenceNr the first affected sequence number; 0 if it is unknown
 * @param description description of the damage
 */
public record DamageReport(
    Path file, long position, long sequenceNr, String description, Kind kind) {
  /** The cases that the scrubber must tell apart. */
  public enum Kind {
    /** The log's content is damaged or incomplete. */
    UNREADABLE,
    /** The file of a segment that an open log relies on does not exist. */
    MISSING_FILE,
    /** The segment is intact, but a newer release wrote it, so its entries cannot be read. */
    NEWER_FORMAT
  }

  public DamageReport(Path file, long position, long sequenceNr, String description) {
    this(file, position, sequenceNr, description, Kind.UNREADABLE);
  }
}
