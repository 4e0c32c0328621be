package io.tidemark.machines.internal.core.timers;

import io.tidemark.machines.internal.core.model.TimerRecord;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Groups a leader's parked items (timers, messages and external calls that have failed) by the
 * cause of their last failure, so that an operator can count, retry and discard them by cause. An
 * item is known only by its log offset, which keeps an entry small however long the item's ID and
 * exception message are.
 *
 * <p>An external call gets a new record, and thus a higher offset, after each failed attempt. Items
 * are therefore ordered by the offset of their first record, so that a listing with several pages
 * neither skips nor repeats a call.
 *
 * <p>Invariant: an item belongs to at most one cause, that of its latest failure. The index holds
 * up to 100,000 items, or fewer if memory is short. An item that does not fit is added when it
 * fails again after room has become free.
 */
public final class ParkedWorkIndex {
  private static final int MAX_CAUSES = 40;

  /** Keeps one exception with ever-changing messages from hiding all other causes. */
  private static final int MAX_MESSAGES_PER_EXCEPTION = 5;

  private static final int MAX_ITEMS = 100_000;

  /** So many items are indexed even if the memory is full, which is when they are needed most. */
  private static final int GUARANTEED_ITEMS = 1_000;

  private static final int ITEM_BYTES = 180;

  private static final class Cause {
    private final FailureSignature signature;
    private final String id;
    private int count;
    private String example = "";

    /** The offset of the item that supplied the example, or −1 if a new example is needed. */
    private long exampleOffset = -1;

    Cause(FailureSignature signature) {
      this.signature = signature;
      this.id = signature.id();
    }
  }

  /**
   * A failed item, with the offsets of its first and its current record.
   *
   * @param senderHash the hash code of the ID of a message's sender; 0 for other work
   */
  private record Item(long firstOffset, long offset, Cause cause, int senderHash) {}

  private final MachineTimers timers;
  private final Map<FailureSignature, Cause> causes = new LinkedHashMap<>();
  private final Map<Long, Item> byOffset = new TreeMap<>();
  private final NavigableMap<Long, Item> byFirstOffset = new TreeMap<>();
  private long chargedBytes;

  ParkedWorkIndex(MachineTimers timers) {
    this.timers = timers;
  }

  /**
   * Files the item at this offset under the cause of its latest failure, unless the item is new and
   * the index is full.
   *
   * @param work the item's record, or null if the record is unreadable
   */
  void recordFailure(long offset, @Nullable TimerRecord work, String reason) {
    if (!byOffset.containsKey(offset) && !canAddItem()) {
      return;
    }
    remove(offset);
    Cause cause = getOrCreateCause(FailureSignature.of(work, reason));

    cause.count++;

    int senderHash = work == null ? 0 : StoredWork.of(work).senderId().hashCode();
    Item item = new Item(timers.calls.firstOffsetOf(offset), offset, cause, senderHash);
    byOffset.put(offset, item);
    byFirstOffset.put(item.firstOffset, item);
    offerExample(offset, reason);
    updateMemory();
  }

  /**
   * Returns whether a cause needs a new example error message, because the item that supplied the
   * last one has been removed.
   */
  boolean lacksExample() {
    return !causes.isEmpty() && causes.values().stream().anyMatch(it -> it.exampleOffset < 0);
  }

  /**
   * Uses the item's error message as the example that operators see for its cause, unless the item
   * that supplied the current example is still parked.
   */
  void offerExample(long offset, String reason) {
    Item item = byOffset.get(offset);
    if (item != null && item.cause.exampleOffset < 0) {
      item.cause.exampleOffset = offset;
      item.cause.example = FailureSignature.summaryOf(reason);
    }
  }

  /**
   * Returns whether another item may be indexed. Beyond the first 1,000 items, the index grows only
   * while as much memory is free as it already uses, so that it does not crowd out timers.
   */
  private boolean canAddItem() {
    return byOffset.size() < GUARANTEED_ITEMS
        || (byOffset.size() < MAX_ITEMS
            && timers.hasMemoryFor((long) ITEM_BYTES * byOffset.size()));
  }

  /**
   * Returns the cause with this signature, creating it if necessary. If there are too many causes,
   * returns a catch-all cause instead.
   */
  private Cause getOrCreateCause(FailureSignature exact) {
    Cause existing = causes.get(exact);
    if (existing != null) {
      return existing;
    }
    FailureSignature catchAll = exact.withoutMessage();
    long similarCauses =
        causes.keySet().stream()
            .filter(it -> it.pattern() != null && it.withoutMessage().equals(catchAll))
            .count();
    FailureSignature chosen = similarCauses < MAX_MESSAGES_PER_EXCEPTION ? exact : catchAll;
    boolean fits = causes.size() < MAX_CAUSES || causes.containsKey(chosen);
    return causes.computeIfAbsent(fits ? chosen : FailureSignature.OTHER, Cause::new);
  }

  void remove(long offset) {
    Item item = byOffset.isEmpty() ? null : byOffset.remove(offset);
    if (item == null) {
      return;
    }
    byFirstOffset.remove(item.firstOffset);
    if (--item.cause.count == 0) {
      causes.remove(item.cause.signature);
    } else if (item.cause.exampleOffset == offset) {
      item.cause.exampleOffset = -1;
    }
    updateMemory();
  }

  void clear() {
    byOffset.clear();
    byFirstOffset.clear();
    causes.clear();
    updateMemory();
  }

  /** Charges the items beyond the first 1,000 to the timers' memory account. */
  private void updateMemory() {
    long bytes = (long) ITEM_BYTES * Math.max(0, byOffset.size() - GUARANTEED_ITEMS);
    timers.adjustHeapBytes(bytes - chargedBytes);
    chargedBytes = bytes;
  }

  /** Returns whether the item has last failed with this cause. An empty ID matches every item. */
  public boolean hasCause(long offset, String causeId) {
    Item item = byOffset.get(offset);
    return causeId.isEmpty() || (item != null && item.cause.id.equals(causeId));
  }

  /**
   * Returns the offsets of the first records of matching items, beginning above {@code
   * afterOffset}.
   *
   * @param causeId empty for any cause
   * @param senderId empty for any work. Only its hash code is compared
   */
  public List<Long> find(String causeId, String senderId, long afterOffset, int limit) {
    List<Long> offsets = new ArrayList<>();
    for (Map.Entry<Long, Item> entry : byFirstOffset.tailMap(afterOffset, false).entrySet()) {
      if (offsets.size() == limit) {
        break;
      }
      Item item = entry.getValue();
      if ((causeId.isEmpty() || item.cause.id.equals(causeId))
          && (senderId.isEmpty() || item.senderHash == senderId.hashCode())) {
        offsets.add(entry.getKey());
      }
    }
    return offsets;
  }

  /** Returns where the item's record is now, or −1 if the item is no longer parked. */
  public long currentOffsetOf(long firstOffset) {
    Item item = byFirstOffset.get(firstOffset);
    return item == null ? -1 : item.offset;
  }

  List<ParkedWorkCause> causes() {
    return causes.isEmpty()
        ? List.of()
        : causes.values().stream().map(ParkedWorkIndex::describe).toList();
  }

  private static ParkedWorkCause describe(Cause cause) {
    FailureSignature signature = cause.signature;
    return new ParkedWorkCause(
        cause.id,
        signature.kind(),
        signature.command(),
        signature.pattern() == null,
        cause.count,
        cause.example);
  }
}
