package io.tidemark.internal.journal;

import io.tidemark.internal.journal.files.DurableFiles;
import io.tidemark.internal.stream.StreamIndexCheckpoint;
import io.tidemark.internal.supervision.BackgroundFailures;
import io.tidemark.internal.text.EscapingLogger;
import java.io.IOException;
import java.io.InputStream;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Optional;
import org.slf4j.Logger;

/**
 * Reads and writes the file with a replica's {@link StreamIndexCheckpoint}, the saved index of each
 * key's latest record, which spares a restart from reading the whole log.
 *
 * <p>The file is only a cache, so I/O errors are logged instead of thrown. It is kept in the log's
 * folder, so that it disappears when the log is deleted or replaced. The methods block on the disk.
 */
public record IndexCheckpointFile(Path path) {
  private static final Logger LOG = EscapingLogger.of(IndexCheckpointFile.class);

  public static IndexCheckpointFile of(LocalStorage storage, String persistenceId) {
    return new IndexCheckpointFile(storage.logs().folder(persistenceId).resolve("streams"));
  }

  /** Empty if there is none, or if it cannot be read. */
  public Optional<StreamIndexCheckpoint> read() {
    try (InputStream in = Files.newInputStream(path)) {
      return Optional.of(StreamIndexCheckpoint.read(in, Files.size(path)));
    } catch (NoSuchFileException e) {
      return Optional.empty();
    } catch (IOException e) {
      LOG.warn("Cannot use the checkpoint {}, and reads the whole log instead: {}", path, "" + e);
      return Optional.empty();
    }
  }

  /** Replaces the file atomically. After a failure, the older checkpoint stays. */
  public void write(StreamIndexCheckpoint checkpoint, BackgroundFailures failures) {
    Path next = DurableFiles.next(path);
    try {
      try (FileChannel channel = DurableFiles.openOrCreate(next)) {
        checkpoint.write(Channels.newOutputStream(channel.truncate(0)));
        channel.force(true);
      }
      DurableFiles.moveIntoPlace(next, path);
    } catch (IOException e) {
      DurableFiles.discard(next, e);
      // Without its folder, the replica has left this node.
      if (!(e instanceof NoSuchFileException)) {
        failures.reportBriefly("Storing a checkpoint of the journal", e);
      }
      LOG.warn("Cannot write the checkpoint {}; the next start reads more: {}", path, "" + e);
    }
  }
}
