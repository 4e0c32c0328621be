package io.tidemark.internal.journal.segment;

import org.jspecify.annotations.Nullable;
import java.util.OptionalLong;
import io.tidemark.internal.journal.files.DurableFiles;
import io.tidemark.internal.text.EscapingLogger;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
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

  /** The creation of the file, or null if none was requested. It completes with the number of zeroed bytes, or empty if it failed. */
  private @Nullable CompletableFuture<OptionalLong> made;

  public PreallocatedSegment(Path folder, Executor background) {
    this.file = folder.resolve("spare.next");
    this.background = background;
  }

  /** Starts creating the file, unless it exists or is being created. */
  public void prepare(long capacity) {
    if (made != null) {
      return;
    }
    CompletableFuture<OptionalLong> making = new CompletableFuture<>();
    try {
      background.execute(() -> making.complete(make(capacity)));
      made = making;
    } catch (RejectedExecutionException e) {
      LOG.debug("No spare segment {}: the storage is closing", file);
    }
  }

  /** Creates the file, fills its beginning with zeros, and flushes it. Returns the number of zeroed bytes, or empty after a failure. */
  private OptionalLong make(long capacity) {
    try (FileChannel channel = DurableFiles.openOrCreate(file)) {
      long zeroed = SegmentFiles.zero(channel, capacity);
      channel.force(true); return OptionalLong.of(zeroed);
    } catch (IOException | RuntimeException | Error e) {
      LOG.debug("Cannot create spare segment {}: {}", file, e.toString());
      remove();
      return OptionalLong.empty();
    }
  }

  /**
   * Renames the file to the next segment's name, if it is ready.
   *
   * @return the number of zeroed bytes; 0 if there is no spare segment
   */
  long takeAs(Path next) throws IOException {
    if (made == null || !made.isDone()) {
      return 0;
    }
    OptionalLong zeroed = made.join();
    made = null;
    if (zeroed.isEmpty() || !DurableFiles.exists(file)) {
      return 0;
    }
    DurableFiles.rename(file, next);
    return zeroed.getAsLong();
  }

  /** Deletes the spare file, to free its space when the log has become empty. */
  public void drop() {
    if (made != null) {
      made.thenRun(this::remove);
      made = null;
    }
  }

  private void remove() {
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
