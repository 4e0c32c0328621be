package io.tidemark.internal.backup.catalog;

import io.tidemark.internal.backup.archive.ArchiveListing;
import io.tidemark.internal.backup.archive.CoveringObjects;
import io.tidemark.internal.backup.archive.ObjectPrefetcher;
import io.tidemark.internal.backup.archive.RangePrefetcher;
import io.tidemark.internal.backup.archive.format.ArchivedObject;
import io.tidemark.internal.backup.archive.format.ObjectName;
import io.tidemark.internal.backup.archive.format.PartitionFolder;
import io.tidemark.internal.backup.archive.store.ObjectStoreException;
import io.tidemark.internal.format.DatedRange;
import io.tidemark.internal.log.LogEvent;
import io.tidemark.internal.log.LogState;
import io.tidemark.internal.log.index.RetentionTimeline;
import io.tidemark.internal.memory.MemoryAccount;
import io.tidemark.internal.partition.model.ReplicaInput;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.metadata.RestoreState;
import io.tidemark.internal.record.ParsedBatches;
import io.tidemark.internal.record.RecordBatch;
import io.tidemark.internal.record.RecordBatches;
import io.tidemark.internal.record.TransactionMarker;
import io.tidemark.internal.replication.ReplicaEffect;
import io.tidemark.internal.replication.follower.FollowerLogRules;
import io.tidemark.internal.replication.leader.PendingBatches;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Reads one partition from a backup during a restore, and returns its records as events for a
 * replica to write to its log. Each replica downloads its own copy from the object store. Reading
 * continues at the end of the log that the caller passes in, so an interrupted restore needs no
 * separate record of its progress. The methods block, and must be called from one thread at a time.
 *
 * <p>Invariant: all replicas receive the same batches. The exception is a compacted topic, of which
 * replicas may download versions that were compacted at different times.
 */
public final class BackupLogReader {

  /**
   * Set in the producer IDs of a topic that is restored under a new name. No running producer's ID
   * has this bit, so a producer's first writes to the new topic are not mistaken for duplicates.
   */
  private static final long COPIED_PRODUCER_BIT = 1L << 39;

  private static final int MAX_OBJECTS_PER_EVENT = 1_024;
  private static final int MAX_ATTEMPTS = 3;

  /** Limits a small turn's requests, and their trailers, whose sizes a listing does not show. */
  private static final int MAX_OBJECTS_IN_SMALL_TURN = 4;

  private final BackupCatalogProvider catalogs;
  private final RestoreState restore;
  private final PartitionId partition;
  private final RangePrefetcher largeObjects;

  /** The account for small objects that are read ahead; null while reading ahead is disabled. */
  private @Nullable MemoryAccount smallObjectMemory;

  /** Downloads the small objects of the following events, or is null. */
  private @Nullable ObjectPrefetcher smallObjects;

  /** The result of the last successful listing, or null before the first. */
  private @Nullable Listing lastListing;

  /**
   * Where the partition's backed-up records are in the store.
   *
   * @param cover the objects that together contain all of those records
   */
  private record Listing(
      BackupManifest.PartitionRange backedUpRange, PartitionFolder folder, CoveringObjects cover) {}

  /**
   * Creates a reader for one partition, without accessing the store yet.
   *
   * @param partition the partition's ID in the restored cluster, which may differ from its ID in
   *     the backup
   */
  public BackupLogReader(
      BackupCatalogProvider catalogs, RestoreState restore, PartitionId partition) {
    this.catalogs = catalogs;
    this.restore = restore;
    this.partition = partition;
    this.largeObjects = new RangePrefetcher(catalogs.prefetchThreads());
  }

  /**
   * Allows downloading the batches of later events in advance, as far as the accounts have room.
   */
  public void startReadingAhead(MemoryAccount forLargeObjects, MemoryAccount forSmallObjects) {
    largeObjects.start(forLargeObjects);
    smallObjectMemory = forSmallObjects;
  }

  /** Frees what was read ahead. From now on, no batches stay in memory between two events. */
  public void stopReadingAhead() {
    largeObjects.stop();
    discardSmallObjects();
    smallObjectMemory = null;
  }

  private void discardSmallObjects() {
    if (smallObjects != null) {
      smallObjects.cancel();
      smallObjects = null;
    }
  }

  /** Returns the ID that a restored partition has in the backup. */
  public static PartitionId sourceOf(
      PartitionId partition, RestoreState restore, BackupManifest manifest) {
    return restore.coversWholeCluster()
        ? partition
        : manifest.metadata().partitionsOf(restore.copy().topic()).get(partition.partition());
  }

  private Listing listObjects() {
    BackupManifest manifest = catalogs.manifestOf(restore);
    PartitionId source = sourceOf(partition, restore, manifest);
    BackupManifest.PartitionRange backedUpRange =
        Objects.requireNonNull(
            manifest.partitions().get(source), "only backed-up partitions are restored");
    CoveringObjects previous = lastListing == null ? null : lastListing.cover();
    PartitionFolder folder =
        catalogs.catalogAt(restore.url()).folder(manifest.backup().clusterId(), source);
    // When listing again, stay with the same compacted version (base) of the log, because the parts
    // of two versions must not be mixed.
    List<ObjectName> names =
        ArchiveListing.list(folder).names().stream()
            .filter(
                it -> previous == null || it.base() == null || it.base().equals(previous.base()))
            .toList();
    CoveringObjects found = new ArchiveListing(names).selectCovering(backedUpRange.range());
    if (previous != null && found.startOffset() != previous.startOffset()) {
      throw folder.missingOffsetException(previous.startOffset());
    }
    if (!found.isComplete()) {
      throw folder.missingOffsetException(found.firstMissingFrom(found.startOffset()));
    }
    return new Listing(backedUpRange, folder, found);
  }

  /**
   * Executes a restoring replica's request for its log's next event, and returns the event or the
   * failure. With a small turn, a large partition is only listed. This blocks on the object store.
   */
  public ReplicaInput.BackupRead execute(ReplicaEffect.ReadBackup read) {
    try {
      // Each listing is checked, because a merge can replace small objects with a large one.
      return withListing(
          listing ->
              read.isSmallTurn() && !fitsSmallTurn(listing.cover())
                  ? ReplicaInput.BackupRead.needingLargeTurn(read.requestId())
                  : new ReplicaInput.BackupRead(
                      read.requestId(), eventAfter(read.log(), listing), null, false));
    } catch (ObjectStoreException e) {
      return new ReplicaInput.BackupRead(
          read.requestId(), null, e.getMessage(), e.isMissingOrDamaged());
    } catch (RuntimeException e) {
      return new ReplicaInput.BackupRead(read.requestId(), null, e.toString(), true);
    }
  }

  private static boolean fitsSmallTurn(CoveringObjects cover) {
    return cover.objects().size() <= MAX_OBJECTS_IN_SMALL_TURN
        && cover.objects().stream().mapToLong(ObjectName::batchBytes).sum()
            <= ReplicaEffect.ReadBackup.SMALL_PARTITION_BYTES;
  }

  /**
   * Reads the next event that the replica must write to its log, or returns null if the log is
   * completely restored.
   */
  public @Nullable LogEvent readNextEvent(LogState log) {
    return withListing(listing -> Optional.ofNullable(eventAfter(log, listing))).orElse(null);
  }

  /**
   * Runs a read on the partition's listing. If an object is missing, the read is retried with a
   * fresh listing, because the source cluster may still be running, and may have merged that object
   * into a larger one.
   */
  private <T> T withListing(Function<Listing, T> read) {
    for (int attempt = 1; ; attempt++) {
      try {
        if (lastListing == null || attempt > 1) {
          discardSmallObjects();
          lastListing = listObjects();
        }
        return read.apply(lastListing);
      } catch (ObjectStoreException e) {
        if (!e.isMissingOrDamaged() || attempt == MAX_ATTEMPTS) {
          throw e;
        }
      }
    }
  }

  private @Nullable LogEvent eventAfter(LogState log, Listing listing) {
    PartitionFolder folder = listing.folder();
    CoveringObjects cover = listing.cover();
    long compactedHighWatermark = cover.compactedHighWatermark();
    boolean hasOtherCompactedVersion =
        log.endOffset() < compactedHighWatermark
            && log.compaction().highWatermark() != compactedHighWatermark;
    if (log.startOffset() != cover.startOffset() || hasOtherCompactedVersion) {
      return cover.buildRestartEvent(folder);
    }
    return log.endOffset() < cover.endOffset()
        ? batchesAfter(log, listing)
        : endOpenTransactions(log);
  }

  private LogEvent batchesAfter(LogState log, Listing listing) {
    PartitionFolder folder = listing.folder();
    CoveringObjects cover = listing.cover();
    long fromOffset = log.endOffset();
    List<RecordBatch> batches =
        readBatches(folder, cover, fromOffset).stream().map(this::withRestoredProducerId).toList();
    FollowerLogRules.ValidatedBatches checked =
        FollowerLogRules.validateBatches(
            log, RecordBatches.join(batches), listing.backedUpRange().range().epochs().latest());
    if (checked.problem() != null || batches.isEmpty()) {
      List<RecordBatch> validBatches = checked.valid().list();
      ObjectName name =
          cover.objectAt(
              validBatches.isEmpty()
                  ? fromOffset
                  : validBatches.get(validBatches.size() - 1).nextOffset());
      throw ObjectStoreException.damaged(
          folder.store().urlOf(folder.path() + name),
          Objects.requireNonNullElse(checked.problem(), "it lacks offset " + fromOffset));
    }
    return appendEventOf(checked.valid(), uploadTimes(cover, checked.valid().list()));
  }

  /**
   * Returns the times from which the age of restored records counts. A backup does not say when a
   * record was appended, but that was before its upload.
   */
  private static List<DatedRange> uploadTimes(CoveringObjects cover, List<RecordBatch> batches) {
    List<DatedRange> times = new ArrayList<>();
    for (RecordBatch batch : batches) {
      ObjectName object = cover.objectAt(batch.lastOffset());
      if (object == null || object.uploadedAtMs() <= 0) {
        break;
      }
      long timeMs = RetentionTimeline.ageCountsFrom(batch.maxTimestamp(), object.uploadedAtMs());
      if (!times.isEmpty() && times.getLast().latestMs() == timeMs) {
        times.removeLast();
      }
      times.add(DatedRange.at(batch.nextOffset(), timeMs));
    }
    return times;
  }

  /** Sets {@link #COPIED_PRODUCER_BIT} in a batch of a topic that is restored under a new name. */
  private RecordBatch withRestoredProducerId(RecordBatch batch) {
    // Leave a corrupt batch unchanged, because a new checksum would hide the damage.
    if (restore.coversWholeCluster() || !batch.hasProducerId() || !batch.checksumMatches()) {
      return batch;
    }
    return batch.withProducerId(batch.producerId() | COPIED_PRODUCER_BIT);
  }

  /**
   * Reads one range of a large object, or small objects up to the same total size, so that they can
   * be written to disk together.
   */
  private List<RecordBatch> readBatches(
      PartitionFolder folder, CoveringObjects cover, long fromOffset) {
    List<ObjectName> small = smallObjectsAt(cover, fromOffset);
    if (small.isEmpty()) {
      ObjectName large =
          Objects.requireNonNull(cover.objectAt(fromOffset), "the listing has no gaps");
      return batchesIn(cover, large, largeObjects.read(folder, cover, fromOffset), fromOffset);
    }
    ObjectPrefetcher objects = prefetcherFor(folder, cover, small);
    List<RecordBatch> batches = new ArrayList<>();
    try {
      long next = fromOffset;
      for (ObjectName name : small) {
        ArchivedObject object = objects.next();
        for (int i = object.rangeIndexOf(next); i < object.rangeCount(); i++) {
          batches.addAll(batchesIn(cover, name, object.readRange(i), next));
        }
        next = name.endOffset();
      }
    } catch (ObjectStoreException e) {
      // The other requests have probably failed too, and must not fail the retry.
      discardSmallObjects();
      // Return the batches read so far, so that the restore progresses even if the store fails
      // often. The next read retries the failed object.
      if (batches.isEmpty()) {
        throw e;
      }
    }
    return batches;
  }

  /**
   * Returns a prefetcher that begins with these objects, and goes on if reading ahead is enabled.
   */
  private ObjectPrefetcher prefetcherFor(
      PartitionFolder folder, CoveringObjects cover, List<ObjectName> wanted) {
    MemoryAccount memory = smallObjectMemory;
    if (memory == null) {
      return catalogs.prefetchThreads().open(folder, wanted);
    }
    if (smallObjects == null || !smallObjects.isNext(wanted.getFirst())) {
      discardSmallObjects();
      List<ObjectName> rest =
          cover.objects().stream()
              .dropWhile(it -> !it.equals(wanted.getFirst()))
              .filter(it -> it.batchBytes() <= ArchivedObject.RANGE_BYTES)
              .toList();
      smallObjects = catalogs.prefetchThreads().open(folder, rest).chargedTo(memory);
    }
    return smallObjects;
  }

  private static List<ObjectName> smallObjectsAt(CoveringObjects cover, long fromOffset) {
    long endOffset =
        fromOffset < cover.compactedHighWatermark()
            ? cover.compactedHighWatermark()
            : cover.endOffset();
    List<ObjectName> rest =
        cover.objects().subList(cover.indexOf(fromOffset), cover.indexOf(endOffset - 1) + 1);
    int count = 0;
    for (long bytes = 0; count < Math.min(rest.size(), MAX_OBJECTS_PER_EVENT); count++) {
      bytes += rest.get(count).batchBytes();
      if (bytes > ArchivedObject.RANGE_BYTES) {
        break;
      }
    }
    return rest.subList(0, count);
  }

  private static List<RecordBatch> batchesIn(
      CoveringObjects cover, ObjectName object, ByteBuffer range, long fromOffset) {
    long endOffset = Math.min(cover.endOffset(), object.endOffset());
    return RecordBatches.parse(range).stream()
        .filter(it -> it.nextOffset() > fromOffset && it.baseOffset() < endOffset)
        .toList();
  }

  /**
   * Returns the markers that end the open transactions of a topic restored under a new name, or
   * null. No transaction coordinator knows that topic, so they would otherwise stay open forever.
   */
  private @Nullable LogEvent endOpenTransactions(LogState log) {
    if (restore.coversWholeCluster() || log.transactions().open().isEmpty()) {
      return null;
    }
    PendingBatches markers = new PendingBatches(log.lastEpoch(), log.endOffset());
    new TreeMap<>(log.transactions().open())
        .forEach(
            (id, open) -> {
              boolean commit =
                  restore.copy().commits().stream()
                      .anyMatch(it -> (it | COPIED_PRODUCER_BIT) == id);
              markers.add(
                  new TransactionMarker(id, open.producerEpoch(), commit, 0)
                      .toBatch(restore.backup().timeMs()));
            });
    return appendEventOf(markers.drainNextWrite(), List.of());
  }

  private static LogEvent appendEventOf(ParsedBatches batches, List<DatedRange> originalTimes) {
    return new LogEvent.BatchesAppended(
        batches,
        batches.list().getLast().nextOffset(),
        LogEvent.BatchesAppended.UNKNOWN,
        originalTimes);
  }
}
