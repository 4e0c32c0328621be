package io.tidemark.client;

import akka.Done;
import io.tidemark.client.internal.LoggerNames;
import io.tidemark.client.internal.consumer.OffsetGapDetector;
import io.tidemark.internal.protocol.group.CommittedOffset;
import io.tidemark.internal.text.EscapingLogger;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.slf4j.Logger;

/**
 * The position of a consumed record. Once it is committed, the group resumes after that record. A
 * commit also covers all earlier records of the partition, so commit each offset, in order.
 */
public final class CommittableOffset implements Committable {
  private static final Logger LOG = EscapingLogger.of(LoggerNames.CONSUMER);

  private final TopicPartition partition;
  private final long offset;
  private final CommittedOffset nextPosition;
  private final ConsumerHandle consumer;
  private final OffsetGapDetector gapDetector;

  /**
   * The record's position among the records that the partition's source has emitted, starting at 1.
   */
  private final long sequenceNumber;

  CommittableOffset(
      TopicPartition partition,
      long offset,
      CommittedOffset nextPosition,
      ConsumerHandle consumer,
      OffsetGapDetector gapDetector) {
    this.partition = partition;
    this.offset = offset;
    this.nextPosition = nextPosition;
    this.consumer = consumer;
    this.gapDetector = gapDetector;
    this.sequenceNumber = gapDetector.nextSequenceNumber();
  }

  /** Returns the partition from which the record was read. */
  public TopicPartition partition() {
    return partition;
  }

  /**
   * Returns the offset of the record itself, rather than the offset at which the group will resume.
   */
  public long offset() {
    return offset;
  }

  /** Returns the position after the record, which is what the group's coordinator stores. */
  CommittedOffset nextPosition() {
    return nextPosition;
  }

  ConsumerHandle consumer() {
    return consumer;
  }

  OffsetGapDetector gapDetector() {
    return gapDetector;
  }

  long sequenceNumber() {
    return sequenceNumber;
  }

  /** Returns whether an earlier record of the partition has not been marked as processed yet. */
  boolean followsGap() {
    return gapDetector.hasGapBefore(sequenceNumber);
  }

  /**
   * Warns if an earlier commit has already covered this offset. Failing the stream instead would
   * lose the unfinished work, because the earlier commit stays in effect.
   */
  void warnIfAlreadyCovered() {
    if (gapDetector.shouldWarnAlreadyProcessed(sequenceNumber)) {
      LOG.warn(
          "{} is committed after another commit has covered it. Unless this is a retry, a crash could skip unfinished work. Pass each offset to a Committer once, in order, when all of its work is done",
          this);
    }
  }

  /**
   * Tells the gap detector that the application has processed this record and all earlier records.
   */
  void markProcessed() {
    gapDetector.markProcessed(sequenceNumber);
  }

  /**
   * Returns whether both offsets come from the same {@link PartitionFeed}, and thus from the same
   * consumer and partition. It compares references, because it runs for every record.
   */
  boolean isFromSameFeed(CommittableOffset other) {
    return consumer == other.consumer && nextPosition.partition() == other.nextPosition.partition();
  }

  @Override
  public CompletionStage<Done> commit() {
    return followsGap() ? rejectCommitAfterGap() : commitAllowingGaps();
  }

  CompletionStage<Done> rejectCommitAfterGap() {
    return CompletableFuture.failedFuture(
        new IllegalStateException(
            "%s was not committed, because an earlier record of its partition has not been committed, and its work could be lost. Do not call commit() in a parallel mapAsync: return the offset from it, and pass it to a Committer. If all earlier records are finished or were dropped on purpose, call commitAllowingGaps()"
                .formatted(this)));
  }

  /**
   * Like {@link #commit}, but declares that all earlier records of the partition are finished, too.
   * Use it if you process one record at a time, and drop messages or commit only some offsets.
   */
  public CompletionStage<Done> commitAllowingGaps() {
    warnIfAlreadyCovered();
    markProcessed();
    return consumer.commit(List.of(nextPosition));
  }

  @Override
  public String toString() {
    return "CommittableOffset(" + partition + "@" + offset() + ")";
  }
}
