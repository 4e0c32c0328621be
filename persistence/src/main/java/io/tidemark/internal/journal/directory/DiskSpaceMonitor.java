package io.tidemark.internal.journal.directory;

import org.jspecify.annotations.Nullable;
import io.tidemark.internal.journal.files.DurableFiles;
import io.tidemark.internal.journal.segment.SegmentFiles;
import io.tidemark.internal.text.EscapingLogger;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.FileStore;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.concurrent.Executor;
import org.slf4j.Logger;

/**
 * Watches the free space on the disk of a storage directory, and tells the node to reject
 * producers' records while less than {@code tidemark.storage.min-free-space} is left. On a small
 * disk, that limit is lowered to an eighth of the disk's size.
 *
 * <p>Deleting records and restarting both require small writes, so a completely full disk could
 * never be cleaned up. This class therefore creates a reserve file of up to 64 MiB when the free
 * space falls to 16 times that file's size or to 5% of the disk, whichever comes first. It deletes
 * the file once less than a quarter of the file's size is free.
 */
public final class DiskSpaceMonitor {
  private static final Logger LOG = EscapingLogger.of(DiskSpaceMonitor.class);
  private static final String RESERVE = "reserve";
  private static final long MOST_RESERVED = 64L << 20;
  private static final long MIB = 1 << 20;

  /**
   * On a small disk, the reserve and the space that producers must leave free are fractions of its
   * size.
   */
  private static final int RESERVED_SHARE = 16;

  private static final int LEAST_SHARE = 8;

  /**
   * The reserve is created at the latest when the free space falls to this multiple of its size.
   */
  private static final int SCARCE = 16;

  private static final int SCARCE_SHARE = 20;

  private final Path directory;
  private final Path file;
  private final FileStore store;
  private final Executor background;
  private final long total;
  private final long reserved;
  private final long minFreeBytes;
  private boolean isCreatingReserve;
  private boolean warned;
  private volatile long freeBytes;
  private volatile int usedPercent;
  /** The error message for producers, or null while there is enough space. */
  private volatile @Nullable String refusal;

  /**
   * Creates a monitor, and takes the first measurement.
   *
   * @param minFreeBytes bytes that producers must leave free; less on a small disk
   * @param background creates the reserve file
   */
  public DiskSpaceMonitor(Path directory, long minFreeBytes, Executor background)
      throws IOException {
    this.directory = directory;
    this.file = directory.resolve(RESERVE);
    this.store = Files.getFileStore(directory);
    this.background = background;
    this.total = store.getTotalSpace();
    this.reserved = Math.min(MOST_RESERVED, total / RESERVED_SHARE);
    this.minFreeBytes = Math.min(minFreeBytes, total / LEAST_SHARE);
    look();
  }

  /** Deletes the reserve file if less than its size is free, so that the node has room to start. */
  static void makeRoom(Path directory) throws IOException {
    Path reserve = directory.resolve(RESERVE);
    if (DurableFiles.exists(reserve)
        && Files.getFileStore(directory).getUsableSpace() < Files.size(reserve)) {
      Files.delete(reserve);
    }
  }

  /**
   * Measures the free space, and creates or releases the reserve. Call this several times a second,
   * because a disk can fill up quickly.
   */
  public final void look() throws IOException {
    long free = store.getUsableSpace();
    long used = store.getTotalSpace() - store.getUnallocatedSpace();
    usedPercent = (int) (100.0 * used / Math.max(1, used + free));
    long reserveFileBytes = reserveFileBytes();
    if (reserveFileBytes > 0 && free < reserved / 4) {
      LOG.warn("Disk of {} is full; using the reserve for snapshots and deletions", directory);
      Files.deleteIfExists(file);
      free += reserveFileBytes;
      reserveFileBytes = 0;
    } else if (reserveFileBytes < reserved && isWorthReserving(free + reserveFileBytes)) {
      createReserve(free);
    }
    long left = free + reserveFileBytes - reserved;
    freeBytes = left;
    report(left < minFreeBytes ? describe(left) : null);
  }

  private long reserveFileBytes() throws IOException {
    try {
      return Files.size(file);
    } catch (NoSuchFileException e) {
      return 0;
    }
  }

  /** Returns whether space is scarce enough to need the reserve file, while twice its size is still free. */
  private boolean isWorthReserving(long free) {
    return free >= 2 * reserved && free <= Math.max(SCARCE * reserved, total / SCARCE_SHARE);
  }

  /** Starts to write the reserve file in the background, unless that is in progress. The first call also warns that the disk is nearly full. */
  private synchronized void createReserve(long free) {
    if (!warned) {
      warned = true;
      LOG.warn(
          "Disk of {} is nearly full: {} MiB are free. Topics without a retention or compaction keep every record; delete records or add space",
          directory,
          free / MIB);
    }
    if (!isCreatingReserve) {
      isCreatingReserve = true;
      background.execute(this::fillReserve);
    }
  }

  private void fillReserve() {
    try (FileChannel channel = DurableFiles.openOrCreate(file)) {
      for (long at = channel.size(); at < reserved; at += MIB) {
        SegmentFiles.writeZeros(channel, at, Math.min(reserved, at + MIB));
        channel.force(true);
      }
    } catch (IOException e) {
      LOG.debug("Reserve file {} is incomplete: {}", file, e.toString());
    }
    synchronized (this) {
      isCreatingReserve = false;
    }
  }

  private String describe(long left) {
    return ("Disk full: %s of %s MiB free in %s; this node rejects records until %s MiB are free"
            + " (tidemark.storage.min-free-space). Delete records or shorten their retention")
        .formatted(Math.max(0, left) / MIB, total / MIB, directory, minFreeBytes / MIB);
  }

  /** Sets the error message for producers, or clears it if the argument is null. Logs when the node starts or stops rejecting records. */
  private void report(@Nullable String next) {
    String before = refusal;
    refusal = next;
    if (before == null && next != null) {
      LOG.warn(next);
    } else if (before != null && next == null) {
      LOG.info("Disk of {} has free space again; this node accepts records", directory);
    }
  }

  /** Returns the error message with which to reject producers' records, or null while there is enough space. */
  public @Nullable String refusal() {
    return refusal;
  }

  /** Returns whether only the reserve is left, which is for writes that free space. */
  public boolean isInReserve() {
    return freeBytes <= 0;
  }

  /**
   * Returns the last measured free bytes minus the reserve; negative while the reserve is in use.
   */
  public long freeBytes() {
    return freeBytes;
  }

  /** Returns how much of the disk was in use at the last measurement, from 0 to 100. */
  public int usedPercent() {
    return usedPercent;
  }
}
