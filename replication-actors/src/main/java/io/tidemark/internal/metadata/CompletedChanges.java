package io.tidemark.internal.metadata;

import io.tidemark.internal.protocol.metadata.MetadataRecord.ChangeCompleted;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import org.pcollections.OrderedPMap;

/**
 * The part of the metadata that lists the latest changes that clients have requested. If the
 * controller fails before its response arrives, the client repeats its change, and the next
 * controller finds out here whether that change was already carried out.
 *
 * @param offsets the offset of each change in the metadata log by its ID, oldest first
 */
public record CompletedChanges(OrderedPMap<UUID, Long> offsets) {
  public static final int MAX_CHANGES = 1_000;
  static final CompletedChanges NONE = new CompletedChanges(OrderedPMap.empty());

  public boolean contains(UUID changeId) {
    return offsets.containsKey(changeId);
  }

  /** Returns whether no change at or after this offset has been dropped to make room. */
  public boolean isCompleteSince(long offset) {
    return offsets.size() < MAX_CHANGES || offsets.values().iterator().next() <= offset;
  }

  CompletedChanges with(ChangeCompleted change) {
    OrderedPMap<UUID, Long> all = offsets.plus(change.changeId(), change.offset());
    return new CompletedChanges(
        all.size() > MAX_CHANGES ? all.minus(all.keySet().iterator().next()) : all);
  }

  List<ChangeCompleted> snapshotRecords() {
    List<ChangeCompleted> records = new ArrayList<>();
    offsets.forEach((changeId, offset) -> records.add(new ChangeCompleted(changeId, offset)));
    return records;
  }
}
