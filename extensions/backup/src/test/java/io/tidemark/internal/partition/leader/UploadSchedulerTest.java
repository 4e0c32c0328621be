package io.tidemark.internal.partition.leader;

import static io.tidemark.internal.partition.ScenarioBatches.TIMESTAMP;
import static io.tidemark.internal.partition.leader.LeaderFixture.EPOCH;
import static io.tidemark.internal.partition.leader.UploadFixture.BASE_INTERVAL_MS;
import static io.tidemark.internal.partition.leader.UploadFixture.LISTING_INTERVAL_MS;
import static io.tidemark.internal.partition.leader.UploadFixture.RECORDS_PER_OBJECT;
import static io.tidemark.internal.partition.leader.UploadFixture.emptyStore;
import static io.tidemark.internal.partition.leader.UploadFixture.objectUpTo;
import static io.tidemark.internal.partition.leader.UploadFixture.storeWith;
import static io.tidemark.internal.partition.leader.UploadFixture.uploadedUpTo;
import static io.tidemark.internal.time.Deadlines.NEVER;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.internal.backup.archive.ArchiveTask;
import io.tidemark.internal.backup.archive.format.ObjectName;
import io.tidemark.internal.backup.upload.UploadScheduler;
import io.tidemark.internal.log.CompactedRange;
import io.tidemark.internal.log.LogEvent;
import io.tidemark.internal.log.LogState;
import io.tidemark.internal.partition.ScenarioBatches;
import io.tidemark.internal.record.ParsedBatches;
import java.util.List;
import org.junit.jupiter.api.Test;

/**
 * When a leader lists the object store, uploads new records, and uploads a compacted log's base.
 */
class UploadSchedulerTest {
  private static final long FIRST_BACKOFF_MS = 100;

  private final LeaderFixture fixture = new LeaderFixture();
  private final UploadFixture uploads = new UploadFixture(fixture);
  private final UploadScheduler scheduler = uploads.scheduler;

  /** Appends records, and compacts the log so that only the last record remains. */
  private void appendAndCompact(int records, long compactedAtMs) {
    fixture.append(records);
    long end = fixture.endOffset();
    var range =
        new CompactedRange(
            /* startOffset= */ 0,
            end,
            end,
            end,
            /* tombstonesRemovedBelow= */ 0,
            CompactedRange.Tombstones.NONE);
    var survivor = new ParsedBatches(ScenarioBatches.storedBatch(EPOCH, end - 1, "m"));
    fixture.write(new LogEvent.HighWatermarkCheckpointed(end));
    fixture.write(new LogEvent.CompactionStarted(/* erasesWriteAhead= */ false));
    fixture.write(new LogEvent.BatchesCompacted(survivor, compactedAtMs, range));
  }

  @Test
  void a_new_leader_tells_its_followers_that_nothing_is_uploaded_until_it_has_listed_the_store() {
    assertEquals(0, fixture.leader.archived().offset());
  }

  @Test
  void an_idle_leader_does_not_list_the_store_again() {
    uploads.list(emptyStore());
    assertEquals(NEVER, scheduler.nextDeadline());

    fixture.advanceMs(LISTING_INTERVAL_MS);

    assertNull(uploads.startTask());
  }

  @Test
  void a_report_of_missing_records_causes_a_listing_only_if_they_count_as_uploaded() {
    fixture.append(1);
    uploads.list(uploadedUpTo(1));

    scheduler.handleMissingRecords(2, fixture.now());
    assertNull(uploads.startTask());
    scheduler.handleMissingRecords(1, fixture.now());

    assertInstanceOf(ArchiveTask.Listing.class, uploads.startTask());
  }

  @Test
  void the_store_is_listed_again_twelve_intervals_after_an_upload() {
    uploads.list(emptyStore());
    fixture.append(RECORDS_PER_OBJECT);
    uploads.complete(uploads.startUpload(), uploadedUpTo(RECORDS_PER_OBJECT));

    fixture.advanceMs(LISTING_INTERVAL_MS);

    assertInstanceOf(ArchiveTask.Listing.class, uploads.startTask());
  }

  @Test
  void only_full_objects_are_uploaded_before_the_upload_interval_has_passed() {
    uploads.list(emptyStore());
    fixture.append(2 * RECORDS_PER_OBJECT - 1);

    uploads.complete(uploads.startUpload(), uploadedUpTo(RECORDS_PER_OBJECT));
    assertNull(uploads.startTask());
    fixture.append(1);

    assertEquals(2 * RECORDS_PER_OBJECT, uploads.startUpload().limitOffset());
  }

  @Test
  void uncommitted_records_start_no_upload_even_if_they_fill_an_object() {
    uploads.list(emptyStore());
    fixture.leader.setHighWatermarkPaused(true);

    fixture.append(RECORDS_PER_OBJECT);

    assertNull(uploads.startTask());
  }

  @Test
  void the_result_of_a_task_from_an_earlier_leader_epoch_is_ignored() {
    var earlierTask = new ArchiveTask.Listing(LogState.EMPTY, /* previous= */ null);
    uploads.startTask();

    assertFalse(uploads.complete(earlierTask, uploadedUpTo(1)));
    assertEquals(0, scheduler.archivedOffset());
  }

  @Test
  void the_retry_backoff_starts_again_after_a_successful_upload() {
    assertFalse(uploads.fail(uploads.startTask()));
    fixture.advanceMs(FIRST_BACKOFF_MS);
    uploads.list(emptyStore());
    fixture.append(RECORDS_PER_OBJECT);
    uploads.complete(uploads.startUpload(), uploadedUpTo(RECORDS_PER_OBJECT));
    fixture.append(RECORDS_PER_OBJECT);

    uploads.fail(uploads.startUpload());

    assertEquals(fixture.inMs(FIRST_BACKOFF_MS), scheduler.nextDeadline());
  }

  @Test
  void a_log_that_was_never_compacted_gets_no_base() {
    fixture.append(1);

    uploads.list(storeWith(objectUpTo(1, BASE_INTERVAL_MS, /* base= */ null)));

    assertNull(uploads.startTask());
  }

  @Test
  void a_base_is_due_when_the_uploads_of_a_small_compacted_log_fill_four_objects() {
    appendAndCompact(4 * RECORDS_PER_OBJECT, TIMESTAMP);

    uploads.list(uploadedUpTo(4 * RECORDS_PER_OBJECT));

    assertNotNull(uploads.startUpload().base());
  }

  @Test
  void uploads_of_new_records_alternate_with_the_parts_of_a_base() {
    appendAndCompact(2, TIMESTAMP);
    List<ObjectName> oldObjects = List.of(objectUpTo(2, BASE_INTERVAL_MS, /* base= */ null));
    uploads.list(storeWith(oldObjects, /* baseParts= */ List.of()));
    fixture.append(RECORDS_PER_OBJECT);

    ArchiveTask.Upload first = uploads.startUpload();
    uploads.complete(
        first, storeWith(oldObjects, List.of(objectUpTo(1, /* ageMs= */ 0, first.base()))));
    ArchiveTask.Upload second = uploads.startUpload();

    assertNotNull(first.base());
    assertNull(second.base());
  }

  @Test
  void a_base_counts_as_being_uploaded_from_its_first_part_until_an_upload_fails() {
    appendAndCompact(2, TIMESTAMP);
    uploads.list(emptyStore());
    assertFalse(scheduler.isUploadingBase());

    ArchiveTask.Upload firstPart = uploads.startUpload();
    assertTrue(scheduler.isUploadingBase());
    uploads.complete(
        firstPart, storeWith(List.of(), List.of(objectUpTo(1, /* ageMs= */ 0, firstPart.base()))));
    assertTrue(scheduler.isUploadingBase());
    uploads.fail(uploads.startUpload());

    assertFalse(scheduler.isUploadingBase());
  }

  @Test
  void a_leader_does_not_upload_its_own_base_again_after_its_clock_was_set_back() {
    long compactedAtMs = TIMESTAMP + 1;
    appendAndCompact(2, compactedAtMs);

    uploads.list(
        storeWith(objectUpTo(2, BASE_INTERVAL_MS, new ObjectName.Base(2, EPOCH, compactedAtMs))));

    assertNull(uploads.startTask());
  }

  @Test
  void a_leader_change_without_a_later_compaction_causes_no_new_base() {
    appendAndCompact(2, TIMESTAMP);

    uploads.list(
        storeWith(objectUpTo(2, BASE_INTERVAL_MS, new ObjectName.Base(2, EPOCH - 1, TIMESTAMP))));

    assertNull(uploads.startTask());
  }
}
