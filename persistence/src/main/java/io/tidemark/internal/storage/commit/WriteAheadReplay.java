package io.tidemark.internal.storage.commit;

import io.tidemark.internal.storage.commit.WriteAheadReader.Entry;
import io.tidemark.internal.storage.commit.WriteAheadReader.LostWrite;
import io.tidemark.internal.storage.files.DiskOperation;
import io.tidemark.internal.storage.files.DurableFiles;
import io.tidemark.internal.storage.files.FileHandlePool;
import io.tidemark.internal.storage.files.FileHandlePool.Access;
import io.tidemark.internal.storage.log.LogCheckpoint;
import io.tidemark.internal.text.EscapingLogger;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Copies the writes in {@link WriteAheadLog} files back into the logs' segment files, at startup or
 * after a log's write or flush has failed. These writes were acknowledged when only the write-ahead
 * file had been flushed, so the segments may have lost them.
 *
 * <p>Replay is idempotent, because it writes the original bytes to their original positions.
 */
public final class WriteAheadReplay implements WriteAheadReader.Visitor {
  /** The suffix of a write-ahead file that needs no replay, because its logs have been flushed. */
  static final String SETTLED_SUFFIX = ".settled";

  private static final Logger LOG = EscapingLogger.of(WriteAheadReplay.class);

  private final Path journalFolder;
  private final FileHandlePool files;

  /** Whether each segment that a record names still exists. */
  private final Map<Path, Boolean> segmentExists = new HashMap<>();

  /** The highest sequence number that could not be replayed, by log folder. */
  private final Map<Path, Long> lostSequenceNrs = new HashMap<>();

  private long replayedBytes;

  /** Whether the affected log is known for all damage that was found so far. */
  private boolean allDamageAttributed = true;

  private WriteAheadReplay(Path journalFolder, FileHandlePool files) {
    this.journalFolder = journalFolder;
    this.files = files;
  }

  /**
   * Replays all write-ahead files and deletes them. Call this before any log is opened. If a
   * write-ahead file is damaged, the affected logs lack the entries that their segments do not
   * have.
   *
   * @param onUnattributedDamage runs when damage cannot be attributed to certain logs; after a
   *     power loss, any log may then lack its last acknowledged entries
   * @throws IOException when the disk fails; the files then stay for the next start
   */
  public static void replayAll(
      Path writeAheadFolder, Path journalFolder, DiskOperation onUnattributedDamage)
      throws IOException {
    List<Path> writeAheadFiles = WriteAheadReader.listFiles(writeAheadFolder);
    if (!writeAheadFiles.isEmpty()) {
      replay(writeAheadFiles, journalFolder, onUnattributedDamage);
    }
    for (Path writerFolder : DurableFiles.listFolders(writeAheadFolder)) {
      for (Path file : DurableFiles.list(writerFolder)) {
        if (writeAheadFiles.contains(file) || file.toString().endsWith(SETTLED_SUFFIX)) {
          Files.delete(file);
        }
      }
      DurableFiles.flushDirectory(writerFolder);
    }
  }

  private static void replay(
      List<Path> writeAheadFiles, Path journalFolder, DiskOperation onUnattributedDamage)
      throws IOException {
    try (FileHandlePool files = new FileHandlePool(64)) {
      WriteAheadReplay replay = new WriteAheadReplay(journalFolder, files);
      for (Path file : writeAheadFiles) {
        WriteAheadReader.read(file, replay);
      }
      replay.flushAndRecordLosses();
      if (!replay.allDamageAttributed) {
        onUnattributedDamage.run();
      }
      LOG.info(
          "Replayed {} bytes from {} write-ahead files",
          replay.replayedBytes,
          writeAheadFiles.size());
    }
  }

  /**
   * Replays the files for one log. The caller makes sure that no other thread writes to that log.
   */
  static void replayLog(Path folder, List<Path> writeAheadFiles, FileHandlePool files)
      throws IOException {
    WriteAheadReplay replay = new WriteAheadReplay(DurableFiles.parentOf(folder), files);
    String folderName = folder.getFileName().toString();
    for (Path file : writeAheadFiles) {
      WriteAheadReader.read(
          file,
          new WriteAheadReader.Visitor() {
            @Override
            public void onWrite(Entry entry) throws IOException {
              if (entry.folderName().equals(folderName)) {
                replay.onWrite(entry);
              }
            }

            @Override
            public void onDamage(Path damagedFile, long position, @Nullable LostWrite lostWrite) {
              if (lostWrite != null && lostWrite.folderName().equals(folderName)) {
                replay.onDamage(damagedFile, position, lostWrite);
              }
            }
          });
    }
    // Flush the replayed bytes now. Recovery flushes only the last segments, and afterwards the
    // write-ahead files with the only durable copy may be overwritten.
    replay.flushAndRecordLosses();
  }

  @Override
  public void onWrite(Entry entry) throws IOException {
    Path folder = journalFolder.resolve(entry.folderName());
    Path segment = folder.resolve(entry.segmentName());
    if (!segmentExists.containsKey(segment)) {
      segmentExists.put(segment, DurableFiles.exists(segment));
    }
    if (!segmentExists.get(segment)) {
      lostSequenceNrs.merge(folder, entry.lastSequenceNr(), Math::max);
      return;
    }
    replayedBytes += entry.data().remaining();
    files.runWithChannel(
        segment,
        Access.WRITE,
        channel -> DurableFiles.writeFully(channel, entry.data(), entry.position()));
  }

  @Override
  public void onDamage(Path file, long position, @Nullable LostWrite lostWrite) {
    LOG.error(
        "Write-ahead file {} is damaged at position {}: {}",
        file,
        position,
        describeLoss(lostWrite));
    if (lostWrite == null) {
      allDamageAttributed = false;
    } else {
      lostSequenceNrs.merge(
          journalFolder.resolve(lostWrite.folderName()), lostWrite.lastSequenceNr(), Math::max);
    }
  }

  private static String describeLoss(@Nullable LostWrite lostWrite) {
    if (lostWrite == null) {
      return "any log may have lost its last entries";
    }
    return "log folder "
        + lostWrite.folderName()
        + " has lost entries, unless its segments have all entries up to sequence number "
        + lostWrite.lastSequenceNr();
  }

  /**
   * Flushes the segments that the replay has written to. Writes that could not be replayed are
   * recorded in their logs' checkpoints, so that recovery notices if they are missing.
   */
  private void flushAndRecordLosses() throws IOException {
    for (Map.Entry<Path, Boolean> segment : segmentExists.entrySet()) {
      if (segment.getValue()) {
        files.runWithChannel(segment.getKey(), Access.WRITE, channel -> channel.force(true));
      }
    }
    for (Map.Entry<Path, Long> loss : lostSequenceNrs.entrySet()) {
      LogCheckpoint.recordRequiredEntry(loss.getKey(), loss.getValue());
    }
  }
}
