package io.tidemark.interop;

import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.stream.IntStream;

/** Values of records. */
final class Numbers {
  private Numbers() {}

  static List<String> from(int first, int last) {
    return IntStream.rangeClosed(first, last).mapToObj(String::valueOf).toList();
  }

  static List<String> sorted(Collection<String> values) {
    return values.stream().sorted(Comparator.comparingInt(Integer::parseInt)).toList();
  }
}
