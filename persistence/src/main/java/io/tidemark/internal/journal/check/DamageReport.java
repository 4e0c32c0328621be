package io.tidemark.internal.journal.check;

import java.nio.file.Path;

/**
 * Says where a check of the journal's files found missing, unreadable or inconsistent data.
 *
 * @param position bytes from the start of the file
 * @param sequenceNr the first affected sequence number
 * @param what description of the damage
 */
public record DamageReport(Path file, long position, long sequenceNr, String what) {}
