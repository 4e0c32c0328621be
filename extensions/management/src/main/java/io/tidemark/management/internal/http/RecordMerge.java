package io.tidemark.management.internal.http;

import static io.tidemark.management.internal.http.PartitionScanner.RECORDS_PER_PAGE;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * One page of records, merged by time from the scans of several partitions.
 *
 * <p>Invariant: each partition's records stay in the order of its scan, whatever their timestamps
 * are, and {@code next} leads to exactly the records that the page does not contain.
 */
record RecordMerge(List<ExactRecord> records, RecordCursor next) {
  /**
   * What a scan has found in a partition. Merging removes the records that go onto the page.
   *
   * @param position the offset at which the scan has stopped
   * @param hasMore whether the partition has offsets beyond that position
   */
  record Input(int partition, Deque<ExactRecord> records, long position, boolean hasMore) {
    Input(int partition, List<ExactRecord> records, long position, boolean hasMore) {
      this(partition, new ArrayDeque<>(records), position, hasMore);
    }

    private boolean isNextRecordUnknown() {
      return records.isEmpty() && hasMore;
    }
  }

  /**
   * Merges the scans, newest first if they went backwards.
   *
   * @param keepsTimeOrder whether the page ends where a partition's unread records could come next.
   *     A search by key does not wait for them, because most partitions never have the key
   */
  static RecordMerge of(List<Input> inputs, boolean isBackward, boolean keepsTimeOrder) {
    Comparator<Input> oldestFirst =
        Comparator.<Input>comparingLong(it -> it.records().getFirst().timeMs())
            .thenComparingInt(Input::partition);
    List<ExactRecord> page = new ArrayList<>();
    while (page.size() < RECORDS_PER_PAGE
        && !(keepsTimeOrder && inputs.stream().anyMatch(Input::isNextRecordUnknown))) {
      Optional<Input> first =
          inputs.stream()
              .filter(it -> !it.records().isEmpty())
              .min(isBackward ? oldestFirst.reversed() : oldestFirst);
      if (first.isEmpty()) {
        break;
      }
      page.add(first.get().records().removeFirst());
    }

    SortedMap<Integer, Long> offsets = new TreeMap<>();
    for (Input input : inputs) {
      if (!input.records().isEmpty()) {
        long leftOver = input.records().getFirst().offset();
        offsets.put(input.partition(), isBackward ? leftOver + 1 : leftOver);
      } else if (input.hasMore()) {
        offsets.put(input.partition(), input.position());
      }
    }
    return new RecordMerge(page, new RecordCursor(isBackward, offsets));
  }
}
