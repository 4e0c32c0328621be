package io.tidemark.internal.storage.directory;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.zip.CRC32C;

/**
 * What a process records in the storage directory's lock file, so that the next process can tell
 * whether acknowledged writes may have been lost.
 *
 * <p>Unflushed writes survive a process crash in the kernel's page cache, but not a crash of the
 * host. If the shutdown was not clean and the kernel's boot ID has changed or is unknown, the
 * journal plugins that acknowledged writes before flushing them are therefore assumed to have lost
 * some.
 *
 * @param bootId the kernel's boot ID; {@code unknown} if there is none
 * @param unflushedJournals journals that have acknowledged writes before a flush since the last
 *     clean shutdown
 * @param lossyJournals journals that may have lost writes, until the node confirms that it has
 *     reported the loss; {@link #ALL_JOURNALS} for every journal
 */
record LastRunState(String bootId, Set<String> unflushedJournals, Set<String> lossyJournals) {
  static final String UNKNOWN_BOOT_ID = "unknown";
  static final String ALL_JOURNALS = "*";

  private static final String BOOT = "boot=";
  private static final String UNFLUSHED = "unflushed=";
  private static final String LOSSY = "lossy=";
  private static final String CHECKSUM = "checksum=";

  LastRunState {
    unflushedJournals = Set.copyOf(unflushedJournals);
    lossyJournals = Set.copyOf(lossyJournals);
  }

  /** Returns a copy that lists the journal plugin as acknowledging writes before flushing them. */
  LastRunState withUnflushed(String journal) {
    return new LastRunState(bootId, union(unflushedJournals, Set.of(journal)), lossyJournals);
  }

  /** Returns a copy that lists the journal plugins as possibly having lost writes. */
  LastRunState withLossy(Set<String> journals) {
    return new LastRunState(bootId, unflushedJournals, union(lossyJournals, journals));
  }

  private static Set<String> union(Set<String> first, Set<String> second) {
    Set<String> all = new TreeSet<>(first);
    all.addAll(second);
    return all;
  }

  ByteBuffer encode() {
    StringBuilder text = new StringBuilder(BOOT).append(bootId).append('\n');
    new TreeSet<>(unflushedJournals).forEach(it -> text.append(UNFLUSHED).append(it).append('\n'));
    new TreeSet<>(lossyJournals).forEach(it -> text.append(LOSSY).append(it).append('\n'));
    String checksum = checksum(text.toString());
    text.append(CHECKSUM).append(checksum).append('\n');
    return ByteBuffer.wrap(text.toString().getBytes(StandardCharsets.UTF_8));
  }

  /** Parses the content of a lock file, or returns empty if its checksum is missing or wrong. */
  static Optional<LastRunState> decode(String text) {
    // The file is overwritten in place, so the rest of an older text may follow the checksum.
    int checksumStart = text.indexOf("\n" + CHECKSUM) + 1;
    if (checksumStart == 0
        || !text.startsWith(
            checksum(text.substring(0, checksumStart)), checksumStart + CHECKSUM.length())) {
      return Optional.empty();
    }
    String bootId = UNKNOWN_BOOT_ID;
    Set<String> unflushedJournals = new TreeSet<>();
    Set<String> lossyJournals = new TreeSet<>();
    for (String line : text.substring(0, checksumStart).split("\n")) {
      if (line.startsWith(BOOT)) {
        bootId = line.substring(BOOT.length());
      } else if (line.startsWith(UNFLUSHED)) {
        unflushedJournals.add(line.substring(UNFLUSHED.length()));
      } else if (line.startsWith(LOSSY)) {
        lossyJournals.add(line.substring(LOSSY.length()));
      }
    }
    return Optional.of(new LastRunState(bootId, unflushedJournals, lossyJournals));
  }

  private static String checksum(String text) {
    CRC32C crc = new CRC32C();
    crc.update(text.getBytes(StandardCharsets.UTF_8));
    return String.format(Locale.ROOT, "%08x", crc.getValue());
  }
}
