package io.tidemark.internal.storage.log;

import io.tidemark.internal.log.LogDamage;
import io.tidemark.internal.storage.segment.Segment;
import java.io.IOException;
import java.nio.file.Path;

/**
 * Thrown when events that the local journal had stored for a persistence ID are corrupt or missing.
 * The recovery or read that meets the damage fails instead of skipping those events. Other
 * persistence IDs are not affected.
 */
public final class DamagedLogException extends IOException implements LogDamage {
  private static final long serialVersionUID = 1L;

  private final transient Path file;
  private final long position;
  private final long sequenceNr;
  private final String description;
  private final boolean fileMissing;

  DamagedLogException(
      String persistenceId, Path file, long position, long sequenceNr, String description) {
    this(persistenceId, file, position, sequenceNr, description, /* fileMissing= */ false);
  }

  private DamagedLogException(
      String persistenceId,
      Path file,
      long position,
      long sequenceNr,
      String description,
      boolean fileMissing) {
    super(
        "Log of ["
            + persistenceId
            + "] is damaged: "
            + description
            + " in "
            + file
            + " at position "
            + position
            + ", first unreadable sequence number "
            + sequenceNr
            + ". A replica's log is restored automatically from other replicas. For any"
            + " other log, restore its folder from a backup.");
    this.file = file;
    this.position = position;
    this.sequenceNr = sequenceNr;
    this.description = description;
    this.fileMissing = fileMissing;
  }

  static DamagedLogException missingSegment(String persistenceId, Segment segment) {
    return new DamagedLogException(
        persistenceId,
        segment.file,
        0,
        segment.header.firstSequenceNr(),
        "missing file",
        /* fileMissing= */ true);
  }

  public String description() {
    return description;
  }

  public Path file() {
    return file;
  }

  /** Returns the byte position of the first unreadable entry in the file. */
  public long position() {
    return position;
  }

  /** Returns the first unreadable sequence number. */
  public long sequenceNr() {
    return sequenceNr;
  }

  /** Returns whether the damage is that a segment's file does not exist. */
  public boolean isFileMissing() {
    return fileMissing;
  }
}
