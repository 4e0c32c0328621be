package io.tidemark.internal.storage.segment;

import io.tidemark.internal.storage.files.DurableFiles;
import io.tidemark.internal.text.EscapingLogger;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Prepares a log's next segment file in the background while the current one fills up. Segment
 * files are filled with zeros in advance to make later flushes faster, and doing that on the
 * journal's writer thread would delay writes.
 *
 * <p>This is an optimization: if the file is not ready, the writer creates one itself. An unused
 * file is deleted when the log is opened.
 */
public final class PreallocatedSegment {
  private static final Logger LOG = EscapingLogger.of(PreallocatedSegment.class);

  private final Path file;
  private final Executor background;

  /**
   * The creation of the file, or null if none was requested. It completes with the number of zeroed
   * bytes, or empty if it failed.
   */
  private @Nullable CompletableFuture<OptionalLong> creation;

  public PreallocatedSegment(Path folder, Executor background) {
    this.file = folder.resolve("spare.next");
    this.background = background;
  }

  /** Starts creating the file, unless it exists or is being created. */
  public void prepare(long capacity) {
    if (creation != null) {
      return;
    }
    CompletableFuture<OptionalLong> started = new CompletableFuture<>();
    try {
      background.execute(() -> started.complete(createFile(capacity)));
      creation = started;
    } catch (RejectedExecutionException e) {
      LOG.debug("No spare segment {}: the storage is closing", file);
    }
  }

  /**
   * Creates the file, fills its beginning with zeros, and flushes it. Returns the number of zeroed
   * bytes, or empty after a failure.
   */
  private OptionalLong createFile(long capacity) {
    try (FileChannel channel = DurableFiles.openOrCreate(file)) {
      long zeroedBytes = SegmentFiles.preallocate(channel, capacity);
      channel.force(true);
      return OptionalLong.of(zeroedBytes);
    } catch (IOException | RuntimeException | Error e) {
      LOG.debug("Cannot create spare segment {}: {}", file, e.toString());
      deleteFile();
      return OptionalLong.empty();
    }
  }

  /**
   * Renames the file to the next segment's name, if it is ready.
   *
   * @return the number of zeroed bytes; 0 if there is no spare segment
   */
  long moveIfReady(Path target) throws IOException {
    if (creation == null || !creation.isDone()) {
      return 0;
    }
    OptionalLong zeroedBytes = creation.join();
    creation = null;
    if (zeroedBytes.isEmpty() || !DurableFiles.exists(file)) {
      return 0;
    }
    DurableFiles.rename(file, target);
    return zeroedBytes.getAsLong();
  }

  /** Deletes the spare file, to free its space when the log has become empty. */
  public void discard() {
    if (creation != null) {
      creation.thenRun(this::deleteFile);
      creation = null;
    }
  }

  private void deleteFile() {
    try {
      Files.deleteIfExists(file);
    } catch (IOException e) {
      LOG.debug(
          "Cannot delete spare segment {}; it is deleted when its log is opened: {}",
          file,
          e.toString());
    }
  }
}
