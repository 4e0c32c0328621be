package io.tidemark.cluster.internal.hosting;

import io.tidemark.internal.storage.LocalStorage;
import io.tidemark.internal.storage.files.DurableFiles;
import io.tidemark.internal.stream.CheckpointStore;
import io.tidemark.internal.stream.StateCheckpoint;
import io.tidemark.internal.supervision.BackgroundFailures;
import io.tidemark.internal.text.EscapingLogger;
import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import org.slf4j.Logger;

/**
 * Stores a {@link StateCheckpoint} in a file. The checkpoint is a copy of the in-memory indexes of
 * a partition's entities or state machines, so that a restarted replica need not rebuild them from
 * the whole log. This class is thread-safe.
 *
 * <p>The file is only a cache, so I/O errors are logged instead of thrown. It is kept in the log's
 * folder, so that it disappears when the log is deleted or replaced.
 */
public final class StateCheckpointFile implements CheckpointStore {
  private static final Logger LOG = EscapingLogger.of(StateCheckpointFile.class);

  private final Supplier<Path> location;
  private final BackgroundFailures failures;
  private boolean wasRead;
  private volatile long storedOffset;

  public StateCheckpointFile(
      LocalStorage storage, String persistenceId, BackgroundFailures failures) {
    this(() -> storage.logs().folder(persistenceId).resolve("streams"), failures);
  }

  /**
   * Creates a store for a file whose path is resolved at each use.
   *
   * @param location supplies the file's path, and is called only on the thread that uses the file
   */
  public StateCheckpointFile(Supplier<Path> location, BackgroundFailures failures) {
    this.location = location;
    this.failures = failures;
  }

  /**
   * Reads the checkpoint, or returns empty if the file is missing or unreadable. Every call after
   * the first also returns empty: it means that the replica's state has failed, and the checkpoint
   * could make it fail again and again.
   */
  @Override
  public synchronized Optional<StateCheckpoint> read() {
    if (wasRead) {
      return Optional.empty();
    }
    wasRead = true;
    Path path = location.get();
    try (InputStream in = new BufferedInputStream(Files.newInputStream(path))) {
      StateCheckpoint checkpoint = StateCheckpoint.read(in, Files.size(path));
      storedOffset = checkpoint.origin().offset();
      return Optional.of(checkpoint);
    } catch (NoSuchFileException e) {
      return Optional.empty();
    } catch (IOException e) {
      LOG.warn("Cannot use the checkpoint {}, and reads the whole log instead: {}", path, "" + e);
      return Optional.empty();
    }
  }

  @Override
  public synchronized boolean write(StateCheckpoint checkpoint) {
    Path path = location.get();
    Path temporaryFile = DurableFiles.temporaryPathFor(path);
    try {
      try (FileChannel channel = DurableFiles.openOrCreate(temporaryFile)) {
        checkpoint.write(new BufferedOutputStream(Channels.newOutputStream(channel.truncate(0))));
        channel.force(true);
      }
      DurableFiles.moveIntoPlace(temporaryFile, path);
      storedOffset = checkpoint.origin().offset();
      return true;
    } catch (IOException e) {
      DurableFiles.discard(temporaryFile, e);
      // A missing folder means that the replica has left this node, which is not an error.
      if (!(e instanceof NoSuchFileException)) {
        failures.reportBriefly("Storing a checkpoint", e);
        LOG.warn("Cannot write the checkpoint {}; the next start reads more: {}", path, "" + e);
      }
      return false;
    }
  }

  /**
   * Deletes the checkpoint if its offset is below the offset up to which the log is compacted,
   * because it may contain replies and IDs that the log has erased. The log's replica calls this,
   * since the application may never start the state machine type again. A race with a writer can at
   * worst delete a newer checkpoint, which only costs time at the next start.
   */
  public void deleteIfBelow(long compactedToOffset) {
    Path path = location.get();
    for (Path file : List.of(DurableFiles.temporaryPathFor(path), path)) {
      try {
        // An empty file has nothing to erase, and a writer may just have created it.
        if (Files.size(file) > 0 && readOffset(file) < compactedToOffset) {
          Files.delete(file);
        }
      } catch (NoSuchFileException e) {
        // There is nothing to erase.
      } catch (IOException e) {
        failures.reportBriefly("Deleting an outdated checkpoint", e);
        LOG.warn(
            "Cannot delete the checkpoint {}, which may contain erased data. The node tries again at the next compaction or start: {}",
            file,
            "" + e);
      }
    }
  }

  /**
   * Reads the log offset at which a checkpoint was taken. Returns 0 for an unreadable file, so that
   * it gets deleted: it is useless, but may still contain erased data.
   */
  private static long readOffset(Path file) throws NoSuchFileException {
    try (DataInputStream in = new DataInputStream(Files.newInputStream(file))) {
      return StateCheckpoint.readOrigin(in).offset();
    } catch (NoSuchFileException e) {
      throw e;
    } catch (IOException e) {
      return 0;
    }
  }

  /** Returns the offset of the checkpoint that was last read or written, or 0, without blocking. */
  long storedOffset() {
    return storedOffset;
  }

  @Override
  public synchronized boolean delete() {
    storedOffset = 0;
    Path path = location.get();
    try {
      Files.deleteIfExists(DurableFiles.temporaryPathFor(path));
      Files.deleteIfExists(path);
      return true;
    } catch (IOException e) {
      failures.reportBriefly("Deleting an outdated checkpoint", e);
      LOG.warn("Cannot delete the outdated checkpoint {}, and will try again: {}", path, "" + e);
      return false;
    }
  }
}
