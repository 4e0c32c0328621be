package io.tidemark.internal.storage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.common.StorageMetrics;
import io.tidemark.internal.storage.commit.FlushPolicy;
import io.tidemark.internal.storage.commit.GroupCommit;
import io.tidemark.internal.storage.commit.WriteAheadLog;
import io.tidemark.internal.storage.commit.WriteAheadReplay;
import io.tidemark.internal.storage.directory.StorageDirectory;
import io.tidemark.internal.storage.files.ManualExecutor;
import io.tidemark.internal.storage.files.SimulatedDisk;
import io.tidemark.internal.storage.files.SimulatedDisk.Op;
import io.tidemark.internal.storage.log.DamagedLogException;
import io.tidemark.internal.storage.log.SegmentLog;
import io.tidemark.internal.storage.log.SegmentLogFixture;
import io.tidemark.internal.storage.log.SegmentLogRegistry;
import io.tidemark.internal.storage.segment.EncodedAtomicWrite;
import io.tidemark.internal.storage.segment.WriteBufferPool;
import io.tidemark.internal.storage.snapshot.SnapshotFiles;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;

/**
 * A storage directory on a simulated disk that is used at random, on one thread, and that knows
 * what it was promised. All writers' groups are made here, so that one seed makes one history.
 */
final class SimulatedStorage {
  static final List<String> EACH_COMMIT = List.of("a", "b", "c", "d", "e", "f", "g", "h");
  static final List<String> OS = List.of("s", "t", "u", "v", "w", "x");
  private static final String OS_JOURNAL = "os";
  static final String DIRECTORY = "/data";
  private static final long WRITE_AHEAD_BYTES = 16 * 1024;
  private static final Set<Op> CHANGES =
      EnumSet.of(Op.WRITE, Op.FLUSH, Op.CREATE, Op.MOVE, Op.DELETE, Op.FLUSH_DIRECTORY);

  private final Random random;
  private final Map<String, ExpectedLog> expected = new TreeMap<>();
  private String context;
  private SimulatedDisk disk;
  private boolean powerLost;
  private int boots;
  private int timestamps;

  private StorageDirectory directory;
  private SegmentLogRegistry logs;
  private SnapshotFiles snapshots;
  private WriteAheadLog writeAheadLog;
  private GroupCommit eachCommit;
  private GroupCommit os;
  private ManualExecutor background;
  private final Set<String> failed = new HashSet<>();

  /** Nobody has needed these logs since the start. */
  private final Set<String> unopened = new HashSet<>();

  /** Logs that the background has yet to flush. */
  private final Set<SegmentLog> unflushed = new LinkedHashSet<>();

  private UUID directoryId;
  private boolean wasOpen;

  SimulatedStorage(SimulatedDisk disk, Random random, String context) {
    this.disk = disk;
    this.random = random;
    this.context = context;
    EACH_COMMIT.forEach(it -> expected.put(it, new ExpectedLog(it)));
    OS.forEach(it -> expected.put(it, new ExpectedLog(it)));
  }

  SimulatedDisk disk() {
    return disk;
  }

  void setContext(String next) {
    context = next;
  }

  /** From now on every operation fails, once this many changes have been made. */
  void crashAfterChanges(int changes) {
    int[] left = {changes};
    disk.injectFaults(
        (op, path) -> {
          if (CHANGES.contains(op)) {
            left[0]--;
          }
          if (left[0] < 0) {
            throw new IOException("The power is off");
          }
        });
  }

  void assertNoLogFailed() {
    assertTrue(failed.isEmpty(), () -> context + ": failed on a good disk: " + failed);
  }

  /** Opens the logs that have failed. */
  void recoverFailed() throws IOException {
    for (ExpectedLog log : expected.values()) {
      if (failed.contains(log.id) || !unopened.contains(log.id) && logs.log(log.id).hasFailed()) {
        recover(log);
      }
    }
  }

  /** The process is gone, and maybe the machine with all that the disk may lose. */
  void restartOn(SimulatedDisk next, boolean lost) throws IOException {
    if (directory != null) {
      directory.close();
    }
    next.clearFaults();
    disk = next;
    powerLost |= lost;
    boots += lost ? 1 : 0;
    failed.clear();
    unflushed.clear();
  }

  /** Opens the directory and some of its logs, and checks them; the others when they are needed. */
  void open() throws IOException {
    directory = StorageDirectory.open(disk.path(DIRECTORY), OptionalInt.empty(), "boot " + boots);
    checkIdentity();
    WriteAheadReplay.replayAll(
        directory.writeAheadFolder(),
        directory.journalFolder(),
        directory::recordLossOfFlushedWrites);
    StorageMetrics metrics = StorageMetrics.NONE;
    logs =
        new SegmentLogRegistry(
            directory.journalFolder(), SegmentLogFixture.SMALL_SEGMENTS, 8, metrics, Runnable::run);
    snapshots = new SnapshotFiles(directory.snapshotFolder());
    background = new ManualExecutor();
    writeAheadLog =
        new WriteAheadLog(
            directory.writeAheadFolder().resolve("writer-0"), WRITE_AHEAD_BYTES, background);
    WriteBufferPool buffers = new WriteBufferPool(0);
    eachCommit =
        new GroupCommit(logs, buffers, FlushPolicy.EACH_COMMIT, writeAheadLog, log -> {}, metrics);
    os = new GroupCommit(logs, buffers, FlushPolicy.OS, null, unflushed::add, metrics);
    List<String> missing = directory.missingLogs();
    for (ExpectedLog log : expected.values()) {
      boolean complete =
          directory.hasAllAcknowledgedWrites(OS_JOURNAL) && !missing.contains(log.id);
      if (OS.contains(log.id) && !complete) {
        // The owner is notified, and has it filled again.
        log.acknowledged = Math.min(log.acknowledged, log.durable);
      }
      unopened.add(log.id);
    }
    powerLost = false;
    directory.recordUnflushedJournal(OS_JOURNAL);
    if (random.nextBoolean()) {
      directory.confirmLossesReported();
    }
    for (ExpectedLog log : expected.values()) {
      if (random.nextBoolean()) {
        recover(log);
      }
    }
  }

  /** All logs that nobody has opened yet. */
  void openAll() throws IOException {
    for (String id : List.copyOf(unopened)) {
      recover(expected.get(id));
    }
  }

  private void checkIdentity() {
    if (directoryId != null) {
      assertThat(directory.directoryId()).as(context).isEqualTo(directoryId);
    }
    directoryId = directory.directoryId();
    if (powerLost && wasOpen) {
      assertNotEquals(
          StorageDirectory.StartCondition.CLEAN_SHUTDOWN, directory.startCondition(), context);
    }
    wasOpen = true;
  }

  private void recover(ExpectedLog log) throws IOException {
    long highest = commitOf(log.id).recover(log.id);
    log.checkRecovered(highest, read(log.id), context);
    Map<SnapshotFiles.Key, String> found = new HashMap<>();
    for (SnapshotFiles.Key key : snapshots.list(log.id)) {
      SnapshotFiles.Content content = snapshots.load(log.id, key).orElse(null);
      assertThat(content)
          .as(context + ": snapshot " + key + " of " + log.id + " is damaged")
          .isNotNull();
      found.put(key, new String(content.payload(), StandardCharsets.UTF_8));
    }
    log.checkRecoveredSnapshots(found, highest, context);
    failed.remove(log.id);
    unopened.remove(log.id);
  }

  private List<String> read(String id) throws IOException {
    List<String> entries = new ArrayList<>();
    logs.read(
        id,
        1,
        (sequenceNr, payload) ->
            entries.add(sequenceNr + "=" + StandardCharsets.UTF_8.decode(payload)));
    return entries;
  }

  private GroupCommit commitOf(String id) {
    return EACH_COMMIT.contains(id) ? eachCommit : os;
  }

  /** Does one thing. */
  void step() {
    ExpectedLog any = expected.get(pick(random.nextBoolean() ? EACH_COMMIT : OS));
    try {
      if (unopened.contains(any.id)) {
        recover(any);
      }
      switch (random.nextInt(18)) {
        case 16, 17 -> flushInBackground();
        case 0 -> background.runAll();
        case 1 -> delete(any);
        case 2 -> logs.log(any.id).checkpoint();
        case 3 -> saveSnapshot(any);
        case 4 -> dropSnapshot(any);
        case 5 -> flushLog(any);
        case 6, 7, 8 -> commit(os, OS);
        default -> commit(eachCommit, EACH_COMMIT);
      }
    } catch (IOException e) {
      assertFalse(e instanceof DamagedLogException, context + ": " + e);
      if (!unopened.contains(any.id) && logs.log(any.id).hasFailed()) {
        failed.add(any.id);
      }
    }
  }

  /** As the storage does now and then; what fails is tried again. */
  private void flushInBackground() {
    for (SegmentLog log : List.copyOf(unflushed)) {
      ExpectedLog known = expected.get(log.persistenceId);
      try {
        log.flushOrRecover();
        unflushed.remove(log);
        known.durable = Math.max(known.durable, known.acknowledged);
      } catch (IOException e) {
        assertFalse(e instanceof DamagedLogException, context + ": " + e);
      }
      if (log.hasFailed()) {
        failed.add(known.id);
      }
    }
  }

  private String pick(List<String> from) {
    return from.get(random.nextInt(from.size()));
  }

  private void flushLog(ExpectedLog log) throws IOException {
    log.durable = Math.max(log.durable, logs.log(log.id).flush());
  }

  private void delete(ExpectedLog log) throws IOException {
    if (failed.contains(log.id)) {
      return;
    }
    long to = log.lastEntryAt(log.acknowledged - random.nextInt(4));
    log.deleting = Math.max(log.deleting, Math.min(to, log.acknowledged));
    SegmentLogFixture.delete(logs.log(log.id), to);
    log.deleted = Math.max(log.deleted, to);
  }

  private void saveSnapshot(ExpectedLog log) throws IOException {
    if (failed.contains(log.id) || log.lastEntryAt(log.acknowledged) == 0) {
      return;
    }
    SnapshotFiles.Key key = new SnapshotFiles.Key(log.lastEntryAt(log.acknowledged), ++timestamps);
    String state = "state " + key.sequenceNr();
    SnapshotFiles.Content content =
        new SnapshotFiles.Content(1, "m", state.getBytes(StandardCharsets.UTF_8));
    snapshots.save(log.id, key, content, () -> logs.log(log.id).checkpoint());
    log.snapshots.put(key, state);
    log.durable = Math.max(log.durable, key.sequenceNr());
  }

  private void dropSnapshot(ExpectedLog log) throws IOException {
    List<SnapshotFiles.Key> newestFirst = snapshots.list(log.id);
    if (newestFirst.size() > 1) {
      SnapshotFiles.Key oldest = newestFirst.get(newestFirst.size() - 1);
      log.dropping.add(oldest);
      snapshots.delete(log.id, List.of(oldest));
      log.snapshots.remove(oldest);
    }
  }

  /** A group of writes, after the recovery of the logs that have failed. */
  void commit(GroupCommit commit, List<String> ids) throws IOException {
    List<GroupCommit.Task> tasks = new ArrayList<>();
    List<ExpectedLog> logsOfTasks = new ArrayList<>();
    List<Long> ends = new ArrayList<>();
    for (int i = random.nextInt(6); i >= 0; i--) {
      ExpectedLog log = expected.get(pick(ids));
      if (failed.contains(log.id) || unopened.contains(log.id)) {
        recover(log);
      }
      logsOfTasks.add(log);
    }
    for (ExpectedLog log : logsOfTasks) {
      tasks.add(task(log));
      ends.add((long) log.written.size());
    }
    commit.commit(tasks);
    for (int i = 0; i < tasks.size(); i++) {
      ExpectedLog log = logsOfTasks.get(i);
      if (tasks.get(i).result().isCompletedExceptionally()) {
        failed.add(log.id);
      } else {
        log.acknowledged = Math.max(log.acknowledged, ends.get(i));
        log.durable = commit == eachCommit ? log.acknowledged : log.durable;
      }
    }
  }

  private GroupCommit.Task task(ExpectedLog log) {
    long first = log.nextSequenceNr();
    EncodedAtomicWrite entries;
    if (random.nextInt(20) == 0) {
      log.recordRejection();
      entries = SegmentLogFixture.rejectedWrite(log.id, first);
    } else {
      String[] payloads = new String[1 + random.nextInt(3)];
      for (int i = 0; i < payloads.length; i++) {
        int length = random.nextInt(random.nextInt(25) == 0 ? 40_000 : 700);
        payloads[i] = boots + "." + random.nextInt() + "-".repeat(length);
      }
      log.recordWrite(payloads);
      entries = SegmentLogFixture.encoded(log.id, first, payloads);
    }
    return SegmentLogFixture.writeTask(List.of(entries));
  }

  /** Closes in order, as an ActorSystem does at its end. */
  void close() throws IOException {
    background.runAll();
    if (!directory.wereEarlierRunsFlushed()) {
      logs.openAll();
    }
    boolean clean = logs.close();
    writeAheadLog.close(clean);
    if (clean) {
      expected.values().forEach(log -> log.durable = log.acknowledged);
      // When the power fails at the marker it may be there or not, and is right: all is forced.
      wasOpen = false;
      directory.markCleanAndClose();
    }
  }
}
