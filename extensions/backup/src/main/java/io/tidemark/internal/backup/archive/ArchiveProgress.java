package io.tidemark.internal.backup.archive;

import io.tidemark.internal.backup.archive.format.ArchivedObject;
import io.tidemark.internal.backup.archive.format.LogRange;
import io.tidemark.internal.backup.archive.format.ObjectName;
import io.tidemark.internal.backup.archive.format.PartitionFolder;
import io.tidemark.internal.backup.archive.store.ObjectStoreException;
import io.tidemark.internal.log.LogState;
import io.tidemark.internal.log.producer.LogTransactions;
import io.tidemark.internal.log.producer.ProducerStates;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Describes how much of a leader's log has been uploaded to the object store, so that the next
 * {@link ArchiveTask} can continue from there. A new leader rebuilds this information from the
 * store.
 *
 * <p>It tracks both the continuous upload of new records and, for a compacted log, the upload of a
 * base, which is a full copy of the compacted records in several parts.
 *
 * @param covering the uploaded objects that belong to this log
 * @param uploadedEndOffset the end of the uploaded records: the store has every record from the
 *     start of the log up to this offset
 * @param producers the state of the idempotent producers at that offset
 * @param baseParts the uploaded parts of an unfinished base
 * @param baseProducers the state of the producers at the end of those parts
 * @param bytesAfterBase the number of bytes that a restore would read after the newest base
 * @param wallClockMs when this progress was determined, in ms since the epoch
 */
public record ArchiveProgress(
    CoveringObjects covering,
    long uploadedEndOffset,
    ProducerStates producers,
    List<ObjectName> baseParts,
    ProducerStates baseProducers,
    long bytesAfterBase,
    long wallClockMs) {

  /**
   * Determines how far the listed objects reach, and reads the producer state from the last object.
   * If that object is missing or damaged, it is ignored, so that its records are uploaded again.
   *
   * @param uploaded the object just uploaded, whose trailer need not be downloaded; may be null
   */
  static ArchiveProgress determine(
      PartitionFolder folder,
      LogState log,
      CoveringObjects listed,
      @Nullable ArchivedObject uploaded,
      long wallClockMs) {
    CoveringObjects covering = listed;
    List<ObjectName> unreadable = new ArrayList<>();
    while (true) {
      long uploadedEndOffset =
          covering.firstMissingFrom(Math.max(covering.startOffset(), log.startOffset()));
      ObjectName last = covering.objectAt(uploadedEndOffset - 1);
      if (last == null) {
        return withoutPendingBase(covering, uploadedEndOffset, ProducerStates.EMPTY, wallClockMs);
      }
      try {
        ArchivedObject lastObject =
            uploaded != null && uploaded.name().equals(last)
                ? uploaded
                : ArchivedObject.open(folder, last);
        return withoutPendingBase(
            covering, uploadedEndOffset, lastObject.producersAt(last.endOffset()), wallClockMs);
      } catch (ObjectStoreException e) {
        if (!e.isMissingOrDamaged()) {
          throw e;
        }
        // List the folder again, because the controller may have merged the object meanwhile.
        List<ObjectName> others = new ArrayList<>(ArchiveListing.list(folder).names());
        unreadable.add(last.whole());
        others.removeAll(unreadable);
        covering =
            new ArchiveListing(others)
                .selectCovering(
                    new LogRange(covering.startOffset(), covering.endOffset(), log.epochs()));
      }
    }
  }

  /** Creates the progress of a log for which no base is being uploaded. */
  private static ArchiveProgress withoutPendingBase(
      CoveringObjects covering,
      long uploadedEndOffset,
      ProducerStates producers,
      long wallClockMs) {
    long bytesAfterBase =
        covering.objects().stream()
            .filter(name -> name.base() == null)
            .mapToLong(ObjectName::batchBytes)
            .sum();
    return new ArchiveProgress(
        covering,
        uploadedEndOffset,
        producers,
        List.of(),
        ProducerStates.EMPTY,
        bytesAfterBase,
        wallClockMs);
  }

  /** Returns a copy that records the parts of an unfinished base that have been uploaded so far. */
  ArchiveProgress withPendingBase(List<ObjectName> parts, ProducerStates producersAtEnd) {
    return new ArchiveProgress(
        covering, uploadedEndOffset, producers, parts, producersAtEnd, bytesAfterBase, wallClockMs);
  }

  /** Returns the last stable offset that a log would have if it held only the uploaded records. */
  public long lastStableOffset(LogState log) {
    LogTransactions transactions = log.transactions();
    return producers.transactions().open().entrySet().stream()
        // Ignore transactions that the log does not know. After an unclean election, one that began
        // before the log's start may never end, and would hold this offset back forever.
        .filter(
            open ->
                transactions.isOpen(open.getKey())
                    || transactions.lastMarkerOf(open.getKey()).offset() >= uploadedEndOffset)
        .mapToLong(open -> open.getValue().firstOffset())
        .reduce(uploadedEndOffset, Math::min);
  }
}
