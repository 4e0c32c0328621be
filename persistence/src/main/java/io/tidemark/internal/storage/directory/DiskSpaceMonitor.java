package io.tidemark.internal.storage.directory;

import io.tidemark.internal.storage.files.DurableFiles;
import io.tidemark.internal.storage.segment.SegmentFiles;
import io.tidemark.internal.text.EscapingLogger;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.FileStore;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;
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
  private static final String RESERVE_FILE = "reserve";
  private static final long MAX_RESERVE_BYTES = 64L << 20;
  private static final long MIB = 1 << 20;

  /**
   * On a small disk, the reserve and the space that producers must leave free are fractions of its
   * size.
   */
  private static final int RESERVE_DIVISOR = 16;

  private static final int MIN_FREE_DIVISOR = 8;

  /**
   * The reserve is created at the latest when the free space falls to this multiple of its size.
   */
  private static final int SCARCE_RESERVE_MULTIPLE = 16;

  private static final int SCARCE_DISK_DIVISOR = 20;

  private final Path directory;
  private final Path reserveFile;
  private final FileStore store;
  private final Executor background;
  private final long totalBytes;
  private final long reserveBytes;
  private final long minFreeBytes;
  private boolean isCreatingReserve;
  private boolean warned;
  private volatile long freeBytes;
  private volatile int usedPercent;

  /** The error message for producers, or null while there is enough space. */
  private volatile @Nullable String diskFullMessage;

  /**
   * Creates a monitor, and takes the first measurement.
   *
   * @param minFreeBytes bytes that producers must leave free; less on a small disk
   * @param background creates the reserve file
   */
  public DiskSpaceMonitor(Path directory, long minFreeBytes, Executor background)
      throws IOException {
    this.directory = directory;
    this.reserveFile = directory.resolve(RESERVE_FILE);
    this.store = Files.getFileStore(directory);
    this.background = background;
    this.totalBytes = store.getTotalSpace();
    this.reserveBytes = Math.min(MAX_RESERVE_BYTES, totalBytes / RESERVE_DIVISOR);
    this.minFreeBytes = Math.min(minFreeBytes, totalBytes / MIN_FREE_DIVISOR);
    measure();
  }

  /** Deletes the reserve file if less than its size is free, so that the node has room to start. */
  static void releaseReserveIfFull(Path directory) throws IOException {
    Path reserve = directory.resolve(RESERVE_FILE);
    if (DurableFiles.exists(reserve)
        && Files.getFileStore(directory).getUsableSpace() < Files.size(reserve)) {
      Files.delete(reserve);
    }
  }

  /**
   * Measures the free space, and creates or releases the reserve. Call this several times a second,
   * because a disk can fill up quickly.
   */
  public final void measure() throws IOException {
    long usableBytes = store.getUsableSpace();
    long usedBytes = store.getTotalSpace() - store.getUnallocatedSpace();
    usedPercent = (int) (100.0 * usedBytes / Math.max(1, usedBytes + usableBytes));
    long reserveFileBytes = reserveFileBytes();
    if (reserveFileBytes > 0 && usableBytes < reserveBytes / 4) {
      LOG.warn("Disk of {} is full; using the reserve for snapshots and deletions", directory);
      Files.deleteIfExists(reserveFile);
      usableBytes += reserveFileBytes;
      reserveFileBytes = 0;
    } else if (reserveFileBytes < reserveBytes
        && shouldCreateReserve(usableBytes + reserveFileBytes)) {
      createReserve(usableBytes);
    }
    long availableBytes = usableBytes + reserveFileBytes - reserveBytes;
    freeBytes = availableBytes;
    updateDiskFullMessage(
        availableBytes < minFreeBytes ? formatDiskFullMessage(availableBytes) : null);
  }

  /** The file is usually missing, and an exception for each measurement would cost CPU time. */
  private long reserveFileBytes() throws IOException {
    return Files.exists(reserveFile) ? Files.size(reserveFile) : 0;
  }

  /**
   * Returns whether space is scarce enough to need the reserve file, while twice its size is still
   * free.
   */
  private boolean shouldCreateReserve(long usableBytes) {
    return usableBytes >= 2 * reserveBytes
        && usableBytes
            <= Math.max(SCARCE_RESERVE_MULTIPLE * reserveBytes, totalBytes / SCARCE_DISK_DIVISOR);
  }

  /**
   * Starts to write the reserve file in the background, unless that is in progress. The first call
   * also warns that the disk is nearly full.
   */
  private synchronized void createReserve(long usableBytes) {
    if (!warned) {
      warned = true;
      LOG.warn(
          "Disk of {} is nearly full: {} MiB are free. Topics without a retention or compaction keep every record; delete records or add space",
          directory,
          usableBytes / MIB);
    }
    if (!isCreatingReserve) {
      isCreatingReserve = true;
      background.execute(this::fillReserve);
    }
  }

  private void fillReserve() {
    try (FileChannel channel = DurableFiles.openOrCreate(reserveFile)) {
      for (long position = channel.size(); position < reserveBytes; position += MIB) {
        SegmentFiles.writeZeros(channel, position, Math.min(reserveBytes, position + MIB));
        channel.force(true);
      }
    } catch (IOException e) {
      LOG.debug("Reserve file {} is incomplete: {}", reserveFile, e.toString());
    }
    synchronized (this) {
      isCreatingReserve = false;
    }
  }

  private String formatDiskFullMessage(long availableBytes) {
    return ("Disk full: %s of %s MiB free in %s; this node rejects records until %s MiB are free"
            + " (tidemark.storage.min-free-space). Delete records or shorten their retention")
        .formatted(
            Math.max(0, availableBytes) / MIB, totalBytes / MIB, directory, minFreeBytes / MIB);
  }

  /**
   * Sets the error message for producers, or clears it if the argument is null. Logs when the node
   * starts or stops rejecting records.
   */
  private void updateDiskFullMessage(@Nullable String message) {
    String previous = diskFullMessage;
    diskFullMessage = message;
    if (previous == null && message != null) {
      LOG.warn(message);
    } else if (previous != null && message == null) {
      LOG.info("Disk of {} has free space again; this node accepts records", directory);
    }
  }

  /**
   * Returns the error message with which to reject producers' records, or null while there is
   * enough space.
   */
  public @Nullable String diskFullMessage() {
    return diskFullMessage;
  }

  /** Returns whether only the reserve is left, which is for writes that free space. */
  public boolean hasOnlyReserveLeft() {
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
