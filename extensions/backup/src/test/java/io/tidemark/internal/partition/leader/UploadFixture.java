package io.tidemark.internal.partition.leader;

import static io.tidemark.internal.partition.ScenarioBatches.TIMESTAMP;
import static io.tidemark.internal.partition.leader.LeaderFixture.BATCH_BYTES;
import static io.tidemark.internal.partition.leader.LeaderFixture.EPOCH;
import static java.util.concurrent.TimeUnit.HOURS;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;

import io.tidemark.internal.backup.archive.ArchiveProgress;
import io.tidemark.internal.backup.archive.ArchiveSettings;
import io.tidemark.internal.backup.archive.ArchiveTask;
import io.tidemark.internal.backup.archive.CoveringObjects;
import io.tidemark.internal.backup.archive.format.ObjectName;
import io.tidemark.internal.backup.upload.ArchiveTaskCompleted;
import io.tidemark.internal.backup.upload.RunArchiveTask;
import io.tidemark.internal.backup.upload.UploadScheduler;
import io.tidemark.internal.log.producer.ProducerStates;
import java.util.List;

/**
 * A leader's {@link UploadScheduler} without an object store. The test says what each listing or
 * upload finds in the store, whose wall clock stands still.
 */
final class UploadFixture {
  static final long UPLOAD_INTERVAL_MS = 10_000;
  static final long LISTING_INTERVAL_MS = 12 * UPLOAD_INTERVAL_MS;
  static final long BASE_INTERVAL_MS = HOURS.toMillis(24);
  static final int RECORDS_PER_OBJECT = 2;

  final UploadScheduler scheduler;
  private final LeaderFixture fixture;

  UploadFixture(LeaderFixture fixture) {
    this.fixture = fixture;
    var settings =
        new ArchiveSettings(
            "memory:", UPLOAD_INTERVAL_MS, BASE_INTERVAL_MS, RECORDS_PER_OBJECT * BATCH_BYTES);
    scheduler = new UploadScheduler(settings, fixture.leader, fixture.writer);
  }

  /** Describes an object that starts at offset 0. The base is null for an ordinary upload. */
  static ObjectName objectUpTo(long endOffset, long ageMs, ObjectName.Base base) {
    return new ObjectName(
        endOffset,
        /* firstOffset= */ 0,
        EPOCH,
        TIMESTAMP,
        TIMESTAMP - ageMs,
        (int) endOffset * BATCH_BYTES,
        base);
  }

  static ArchiveProgress emptyStore() {
    return storeWith(List.of(), /* baseParts= */ List.of());
  }

  static ArchiveProgress uploadedUpTo(long endOffset) {
    return storeWith(objectUpTo(endOffset, /* ageMs= */ 0, /* base= */ null));
  }

  static ArchiveProgress storeWith(ObjectName object) {
    return storeWith(List.of(object), /* baseParts= */ List.of());
  }

  static ArchiveProgress storeWith(List<ObjectName> objects, List<ObjectName> baseParts) {
    var covering = new CoveringObjects(/* startOffset= */ 0, Long.MAX_VALUE, objects);
    long bytesAfterBase =
        objects.stream().filter(it -> it.base() == null).mapToLong(ObjectName::batchBytes).sum();
    return new ArchiveProgress(
        covering,
        covering.firstMissingFrom(0),
        ProducerStates.EMPTY,
        baseParts,
        ProducerStates.EMPTY,
        bytesAfterBase,
        TIMESTAMP);
  }

  /** Starts and returns the task that is due, or returns null if there is none. */
  ArchiveTask startTask() {
    scheduler.maybeStartTask(fixture.isr.view().topic(), fixture.step());
    List<RunArchiveTask> started = fixture.drain(RunArchiveTask.class);
    return started.isEmpty() ? null : started.get(0).task();
  }

  ArchiveTask.Upload startUpload() {
    return assertInstanceOf(ArchiveTask.Upload.class, startTask());
  }

  /** Runs the listing that must be due, with this result. */
  void list(ArchiveProgress found) {
    complete(assertInstanceOf(ArchiveTask.Listing.class, startTask()), found);
  }

  /** Completes a task, and returns whether the scheduler reports progress. */
  boolean complete(ArchiveTask task, ArchiveProgress result) {
    return scheduler.handleResult(
        new ArchiveTaskCompleted(task, result, /* failure= */ null), fixture.step());
  }

  /** Fails a task, and returns whether the scheduler reports progress. */
  boolean fail(ArchiveTask task) {
    return scheduler.handleResult(
        new ArchiveTaskCompleted(task, /* progress= */ null, "unreachable"), fixture.step());
  }
}
