package io.tidemark.internal.journal.check;

import java.nio.file.Path;

/**
 * Data that is missing, unreadable or wrong.
 *
 * @param position bytes from the start of the file
 * @param sequenceNr the first affected sequence number
 * @param what description of the damage
 */
public record DamageReport(Path file, long position, long sequenceNr, String what) {}
