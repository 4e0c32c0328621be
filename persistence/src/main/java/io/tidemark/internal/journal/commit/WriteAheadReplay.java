package io.tidemark.internal.journal.commit;

import org.jspecify.annotations.Nullable;
import io.tidemark.internal.journal.commit.WriteAheadReader.LostWrite;
import io.tidemark.internal.journal.commit.WriteAheadReader.Entry;
import io.tidemark.internal.journal.files.DiskOperation;
import io.tidemark.internal.journal.files.DurableFiles;
import io.tidemark.internal.journal.files.FileHandlePool;
import io.tidemark.internal.journal.files.FileHandlePool.Access;
import io.tidemark.internal.journal.log.LogCheckpoint;
import io.tidemark.internal.text.EscapingLogger;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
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
  static final String SETTLED = ".settled";

  private static final Logger LOG = EscapingLogger.of(WriteAheadReplay.class);

  private final Path journal;
  private final FileHandlePool files;

  /** Whether each segment that a record names still exists. */
  private final Map<Path, Boolean> segments = new HashMap<>();

  /** The highest sequence number that could not be replayed, by log folder. */
  private final Map<Path, Long> lost = new HashMap<>();

  private long bytes;
  /** Whether the affected log is known for all damage that was found so far. */
  private boolean complete = true;

  private WriteAheadReplay(Path journal, FileHandlePool files) {
    this.journal = journal;
    this.files = files;
  }

  /**
   * Replays all write-ahead files and deletes them. Call this before any log is opened. If a
   * write-ahead file is damaged, the affected logs lack the entries that their segments do not
   * have.
   *
   * @param unattributed runs when damage cannot be attributed to certain logs; after a power loss,
   *     any log may then lack its last acknowledged entries
   * @throws IOException when the disk fails; the files then stay for the next start
   */
  public static void all(Path ahead, Path journal, DiskOperation unattributed) throws IOException {
    List<Path> found = WriteAheadReader.files(ahead);
    if (!found.isEmpty()) {
      replay(found, journal, unattributed);
    }
    for (Path writer : DurableFiles.listFolders(ahead)) {
      for (Path file : DurableFiles.list(writer)) {
        if (found.contains(file) || file.toString().endsWith(SETTLED)) {
          Files.delete(file);
        }
      }
      DurableFiles.forceDirectory(writer);
    }
  }

  private static void replay(List<Path> found, Path journal, DiskOperation unattributed)
      throws IOException {
    try (FileHandlePool files = new FileHandlePool(64)) {
      WriteAheadReplay replay = new WriteAheadReplay(journal, files);
      for (Path file : found) {
        WriteAheadReader.read(file, replay);
      }
      replay.force();
      if (!replay.complete) {
        unattributed.run();
      }
      LOG.info("Replayed {} bytes from {} write-ahead files", replay.bytes, found.size());
    }
  }

  /**
   * Replays the files for one log. The caller makes sure that no other thread writes to that log.
   */
  static void one(Path folder, List<Path> ahead, FileHandlePool files) throws IOException {
    WriteAheadReplay replay = new WriteAheadReplay(DurableFiles.parentOf(folder), files);
    String folderName = folder.getFileName().toString();
    for (Path file : ahead) {
      WriteAheadReader.read(
          file,
          new WriteAheadReader.Visitor() {
            @Override
            public void on(Entry entry) throws IOException {
              if (entry.folder().equals(folderName)) {
                replay.on(entry);
              }
            }

            @Override
            public void damaged(Path damagedFile, long position, @Nullable LostWrite lostWrite) { if (lostWrite != null && lostWrite.folderName().equals(folderName)) { replay.damaged(damagedFile, position, lostWrite);
              }
            }
          });
    }
    // Flush the replayed bytes now. Recovery flushes only the last segments, and afterwards the
    // write-ahead files with the only durable copy may be overwritten.
    replay.force();
  }

  @Override
  public void on(Entry entry) throws IOException {
    Path folder = journal.resolve(entry.folder());
    Path segment = folder.resolve(entry.segment());
    if (!segments.containsKey(segment)) {
      segments.put(segment, DurableFiles.exists(segment));
    }
    if (!segments.get(segment)) {
      lost.merge(folder, entry.lastSequenceNr(), Math::max);
      return;
    }
    bytes += entry.data().remaining();
    files.run(segment, Access.WRITE, channel -> DurableFiles.writeFully(channel, entry.data(), entry.position()));
  }

  @Override
  public void damaged(Path file, long position, @Nullable LostWrite lostWrite) {
LOG.error("Write-ahead file {} is damaged at position {}: {}", file, position, describeLoss(lostWrite));
if (lostWrite == null) { complete = false; } else { lost.merge(journal.resolve(lostWrite.folderName()), lostWrite.lastSequenceNr(), Math::max); }
}

private static String describeLoss(@Nullable LostWrite lostWrite) {
if (lostWrite == null) { return "any log may have lost its last entries"; }
return "log folder " + lostWrite.folderName() + " has lost entries, unless its segments have all entries up to sequence number " + lostWrite.lastSequenceNr();
}

  /** Flushes the segments that the replay has written to. Writes that could not be replayed are recorded in their logs' checkpoints, so that recovery notices if they are missing. */
  private void force() throws IOException {
    for (Map.Entry<Path, Boolean> segment : segments.entrySet()) {
      if (segment.getValue()) {
        files.run(segment.getKey(), Access.WRITE, channel -> channel.force(true));
      }
    }
    for (Map.Entry<Path, Long> claim : lost.entrySet()) {
      LogCheckpoint.claim(claim.getKey(), claim.getValue());
    }
  }
}
