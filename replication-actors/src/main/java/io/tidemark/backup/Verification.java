package io.tidemark.backup;

import io.tidemark.archive.ArchivedLog;
import io.tidemark.archive.ArchivedObject;
import io.tidemark.archive.Cover;
import io.tidemark.archive.LogRange;
import io.tidemark.archive.ObjectName;
import io.tidemark.archive.ObjectStoreException;
import io.tidemark.archive.PartitionFolder;
import io.tidemark.catalog.Catalog;
import io.tidemark.catalog.Cut;
import io.tidemark.common.Backup;
import io.tidemark.common.BackupCheck;
import io.tidemark.common.BackupProgress;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Checks all backups in a store, one object in each step. First it checks that no cut lacks
 * offsets, then it reads every object that a cut needs. Use it from one thread at a time.
 */
final class Verification {

  private record Needed(PartitionFolder folder, ObjectName name) {}

  private final Set<String> problems = new LinkedHashSet<>();
  private final Map<String, ArchivedLog> listings = new HashMap<>();
  private final Map<String, LogRange> lastRanges = new HashMap<>();
  private final Set<Needed> needed = new LinkedHashSet<>();
  private List<Backup> backups;
  private Iterator<Needed> unread;
  private int cuts;
  private long objects;
  private long bytes;

  /** Blocks, and returns whether the check has ended. */
  boolean step(Catalog catalog) {
    if (backups == null) {
      backups = catalog.list();
    } else if (cuts < backups.size()) {
      Backup backup = backups.get(cuts++);
      noting(() -> cover(catalog.read(backup), catalog));
    } else {
      unread = unread == null ? needed.iterator() : unread;
      if (!unread.hasNext()) {
        return true;
      }
      Needed object = unread.next();
      noting(() -> ArchivedObject.open(object.folder(), object.name()).verify());
      objects++;
      bytes += object.name().bytes();
    }
    return problems.size() >= BackupCheck.MAX_PROBLEMS;
  }

  private void cover(Cut cut, Catalog catalog) {
    cut.partitions()
        .forEach(
            (id, part) -> {
              PartitionFolder folder = catalog.folder(cut.backup().clusterId(), id);
              if (!part.range().equals(lastRanges.put(folder.path(), part.range()))) {
                Cover cover =
                    listings
                        .computeIfAbsent(folder.path(), it -> ArchivedLog.list(folder))
                        .cover(part.range());
                cover.objects().forEach(it -> needed.add(new Needed(folder, it)));
                if (!cover.isComplete()) {
                  note(folder.lacks(cover.firstMissingFrom(cover.start())));
                }
              }
            });
  }

  /** A store that does not work ends the check. A damaged or missing object is its result. */
  private void noting(Runnable read) {
    try {
      read.run();
    } catch (ObjectStoreException e) {
      if (!e.isLost()) {
        throw e;
      }
      note(e);
    }
  }

  private void note(ObjectStoreException problem) {
    if (problems.size() < BackupCheck.MAX_PROBLEMS) {
      problems.add(Answers.shortened(problem.getMessage()));
    }
  }

  BackupProgress progress() {
    return unread == null
        ? new BackupProgress("checking the backups", cuts, backups.size())
        : new BackupProgress("reading the objects", objects, needed.size());
  }

  BackupCheck result() {
    return new BackupCheck(cuts, objects, bytes, List.copyOf(problems));
  }
}
