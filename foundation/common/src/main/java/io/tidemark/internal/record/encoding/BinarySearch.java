package io.tidemark.internal.record.encoding;

import java.util.List;
import java.util.function.Predicate;

/**
 * Finds the first element of a sorted list that satisfies a condition, in cases where there is no
 * key to pass to {@code Collections.binarySearch}.
 */
public final class BinarySearch {
  private BinarySearch() {}

  /**
   * Returns the index of the first element that satisfies the condition, or the list's size if none
   * does. All later elements must satisfy the condition too.
   */
  public static <T> int firstIndex(List<T> list, Predicate<T> condition) {
    int low = 0;
    int high = list.size();
    while (low < high) {
      int middle = (low + high) >>> 1;
      if (condition.test(list.get(middle))) {
        high = middle;
      } else {
        low = middle + 1;
      }
    }
    return low;
  }
}
