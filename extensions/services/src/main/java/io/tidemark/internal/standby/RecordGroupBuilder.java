package io.tidemark.internal.standby;

import io.tidemark.common.Header;
import io.tidemark.internal.coordinator.CoordinatorLog;
import io.tidemark.internal.coordinator.CoordinatorRecord;
import io.tidemark.internal.coordinator.CoordinatorRequestSender;
import io.tidemark.internal.protocol.LengthPrefixedList;
import io.tidemark.internal.protocol.metadata.PartitionState;
import io.tidemark.internal.record.Record;
import io.tidemark.internal.record.RecordBatch;
import io.tidemark.internal.record.RecordBatchBuilder;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Collects the records that state machines or the replicated journal append on their partition's
 * leader, and assigns their offsets and timestamps before they are written. A group is a run of
 * consecutive records that is never split across record batches. A command's records share a group
 * with the reply that is stored for retries, so that they are committed together or not at all.
 */
final class RecordGroupBuilder implements ReplicatedStateLog {
  private static final long MAX_UNCOMMITTED_BYTES = 8 << 20;

  /** A record, and what the state has attached to it. */
  record Entry(Record record, @Nullable Object attachment) {}

  /** Records that must be written in the same batch. */
  record Group(int epoch, List<Entry> entries, int estimatedBytes) implements CoordinatorRecord {}

  private final int epoch;
  private final CoordinatorLog<Group> log;
  private final StandbyRuntimeRecords runtimeRecords;
  private final CoordinatorRequestSender sender;
  private RecordTimestampClock clock;
  private List<Entry> currentGroup = new ArrayList<>();
  private int currentGroupBytes;
  private long uncommittedBytes;
  private long nextOffset;

  /** The partition's metadata when this leader took over, or null until then. */
  private @Nullable PartitionState partition;

  /** This leader's mapping from offsets to revisions; null until the first revision is needed. */
  private @Nullable RevisionMapping revisions;

  RecordGroupBuilder(
      int epoch,
      CoordinatorLog<Group> log,
      StandbyRuntimeRecords runtimeRecords,
      CoordinatorRequestSender sender) {
    this.epoch = epoch;
    this.log = log;
    this.runtimeRecords = runtimeRecords;
    this.sender = sender;
    this.clock = new RecordTimestampClock(runtimeRecords.lastTimestamp(), sender.nowNanos());
  }

  /**
   * Creates the group with the empty record that a new leader appends first. Once that record is
   * committed, so are the records of all earlier leaders.
   */
  Group newMarkerGroup() {
    Record marker =
        new Record(
            -1, timestamp(), StandbyRuntimeRecords.MARKER_KEY, LengthPrefixedList.EMPTY, List.of());
    return new Group(
        epoch, List.of(new Entry(marker, /* attachment= */ null)), /* estimatedBytes= */ 0);
  }

  /**
   * Starts assigning offsets at the given one, once the new leader has applied all earlier records.
   */
  void startAt(long offset, PartitionState state) {
    partition = state;
    nextOffset = offset;
    // Restart the clock from the log's last timestamp, which is known only now that the records of
    // all earlier leaders are applied.
    clock = new RecordTimestampClock(runtimeRecords.lastTimestamp(), sender.nowNanos());
  }

  @Override
  public long nextOffset() {
    return nextOffset;
  }

  @Override
  public long nextRevision() {
    if (revisions == null) {
      if (partition == null) {
        throw new IllegalStateException("a leader assigns revisions only after it has taken over");
      }
      revisions =
          runtimeRecords
              .revisionMapping()
              .forNewLeader(partition, nextOffset, sender.agreedTime().earliestMs());
      append(
          StandbyRuntimeRecords.REVISIONS_KEY,
          revisions.encode(),
          List.of(),
          /* attachment= */ null);
    }
    return revisions.base() + nextOffset;
  }

  @Override
  public long append(
      ByteBuffer key,
      @Nullable ByteBuffer value,
      List<Header> headers,
      @Nullable Object attachment) {
    if (!key.hasRemaining()) {
      throw new IllegalArgumentException("no replica can apply a record with an empty key");
    }
    currentGroup.add(
        new Entry(new Record(nextOffset, timestamp(), key, value, headers), attachment));
    currentGroupBytes +=
        RecordBatchBuilder.maxBytesForRecord(key, value, headers)
            - RecordBatch.HEADER_BYTES
            + Integer.BYTES;
    return nextOffset++;
  }

  @Override
  public void replaceAttachment(long offset, @Nullable Object attachment) {
    long index = offset - (nextOffset - currentGroup.size());
    if (index >= 0) {
      currentGroup.set((int) index, new Entry(currentGroup.get((int) index).record(), attachment));
    }
  }

  /** Returns the estimated size in bytes of the current group. */
  int currentGroupBytes() {
    return currentGroupBytes;
  }

  @Override
  public void endGroup() {
    if (!currentGroup.isEmpty()) {
      Group group = new Group(epoch, currentGroup, currentGroupBytes);
      uncommittedBytes += currentGroupBytes;
      currentGroup = new ArrayList<>();
      currentGroupBytes = 0;
      log.append(() -> group);
    }
  }

  /** Subtracts a group that has been committed from the count of uncommitted bytes. */
  void markCommitted(Group group) {
    uncommittedBytes -= group.estimatedBytes();
  }

  @Override
  public boolean isBacklogged() {
    return uncommittedBytes >= MAX_UNCOMMITTED_BYTES;
  }

  @Override
  public long uncommittedBytes() {
    return uncommittedBytes;
  }

  @Override
  public TimeSlice newTimeSlice(Runnable onResume) {
    return new TimeSlice(sender, onResume);
  }

  @Override
  public long timestamp() {
    return clock.nextTimestamp(sender.agreedTime(), sender.nowNanos());
  }

  @Override
  public int committedVersion() {
    return runtimeRecords.committedVersion();
  }
}
