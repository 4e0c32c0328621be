package io.tidemark.internal.journal.directory;

import io.tidemark.internal.journal.files.DurableFiles;
import io.tidemark.internal.journal.segment.SegmentFiles;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.FileStore;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.concurrent.Executor;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Watches the free space on the disk of a storage directory.
 *
 * <p>A full disk must still accept writes that free space: snapshots, deletion marks and events,
 * and the files of a start. When space becomes low, a file of zeros therefore reserves some of it.
 * That file is deleted when the rest of the disk is full. Producers are rejected earlier.
 */
public final class DiskSpaceMonitor {
  private static final Logger LOG = LoggerFactory.getLogger(DiskSpaceMonitor.class);
  private static final String RESERVE = "reserve";
  private static final long MOST_RESERVED = 64L << 20;
  private static final long MIB = 1 << 20;

  /**
   * On a small disk, the reserve and the space that producers must leave free are fractions of its
   * size.
   */
  private static final int RESERVED_SHARE = 16;

  private static final int LEAST_SHARE = 8;

  /** Space is low below this many times the reserve, or below a fraction of a large disk. */
  private static final int SCARCE = 16;

  private static final int SCARCE_SHARE = 20;

  private final Path directory;
  private final Path file;
  private final FileStore store;
  private final Executor background;
  private final long total;
  private final long reserved;
  private final long least;
  private boolean making;
  private boolean warned;
  private volatile long freeBytes;
  private volatile int usedPercent;
  private volatile String refusal;

  /**
   * @param least bytes that producers must leave free; less on a small disk
   * @param background creates the reserve file
   */
  public DiskSpaceMonitor(Path directory, long least, Executor background) throws IOException {
    this.directory = directory;
    this.file = directory.resolve(RESERVE);
    this.store = Files.getFileStore(directory);
    this.background = background;
    this.total = store.getTotalSpace();
    this.reserved = Math.min(MOST_RESERVED, total / RESERVED_SHARE);
    this.least = Math.min(least, total / LEAST_SHARE);
    look();
  }

  /** Releases the reserve for a start if the disk has less free space than the reserve holds. */
  static void makeRoom(Path directory) throws IOException {
    Path reserve = directory.resolve(RESERVE);
    if (DurableFiles.exists(reserve)
        && Files.getFileStore(directory).getUsableSpace() < Files.size(reserve)) {
      Files.delete(reserve);
    }
  }

  /** Call this several times a second, because a disk can fill up quickly. */
  public final void look() throws IOException {
    long free = store.getUsableSpace();
    long used = store.getTotalSpace() - store.getUnallocatedSpace();
    usedPercent = (int) (100.0 * used / Math.max(1, used + free));
    long held = held();
    if (held > 0 && free < reserved / 4) {
      LOG.warn("Disk of {} is full; using the reserve for snapshots and deletions", directory);
      Files.deleteIfExists(file);
      free += held;
      held = 0;
    } else if (held < reserved && isWorthReserving(free + held)) {
      make(free);
    }
    long left = free + held - reserved;
    freeBytes = left;
    report(left < least ? describe(left) : null);
  }

  private long held() throws IOException {
    try {
      return Files.size(file);
    } catch (NoSuchFileException e) {
      return 0;
    }
  }

  private boolean isWorthReserving(long free) {
    return free >= 2 * reserved && free <= Math.max(SCARCE * reserved, total / SCARCE_SHARE);
  }

  private synchronized void make(long free) {
    if (!warned) {
      warned = true;
      LOG.warn(
          "Disk of {} is nearly full: {} MiB are free. Topics without a retention or compaction keep every record; delete records or add space",
          directory,
          free / MIB);
    }
    if (!making) {
      making = true;
      background.execute(this::fill);
    }
  }

  private void fill() {
    try (FileChannel channel = DurableFiles.openOrCreate(file)) {
      for (long at = channel.size(); at < reserved; at += MIB) {
        SegmentFiles.writeZeros(channel, at, Math.min(reserved, at + MIB));
        channel.force(true);
      }
    } catch (IOException e) {
      LOG.debug("Reserve file {} is incomplete: {}", file, e.toString());
    }
    synchronized (this) {
      making = false;
    }
  }

  private String describe(long left) {
    return ("Disk full: %s of %s MiB free in %s; this node rejects records until %s MiB are free"
            + " (tidemark.storage.min-free-space). Delete records or shorten their retention")
        .formatted(Math.max(0, left) / MIB, total / MIB, directory, least / MIB);
  }

  private void report(String next) {
    String before = refusal;
    refusal = next;
    if (before == null && next != null) {
      LOG.warn(next);
    } else if (before != null && next == null) {
      LOG.info("Disk of {} has free space again; this node accepts records", directory);
    }
  }

  /** Why producers are rejected; null while there is enough space. */
  public String refusal() {
    return refusal;
  }

  /** Returns whether only the reserve is left, which is for writes that free space. */
  public boolean isInReserve() {
    return freeBytes <= 0;
  }

  /** Free bytes without the reserve, at the last look; negative while the reserve is in use. */
  public long freeBytes() {
    return freeBytes;
  }

  /** From 0 to 100, at the last look. */
  public int usedPercent() {
    return usedPercent;
  }
}
