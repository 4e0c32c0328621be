package io.tidemark.management.internal.http;

import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * Says how one of the dashboard's tables is filtered and sorted, so that the parameters {@code
 * filter}, {@code sort} and {@code order} mean the same in all tables. Only the rows themselves are
 * examined, so neither a match nor an order can reveal something that the caller may not see.
 *
 * @param names the names that a row shows, of which the filter may match any part
 * @param labels the other words that a row shows, such as "stalled" or "node 2". The filter must
 *     match a whole label, because a search for the topic "leads" would otherwise pass through
 *     "lead", and find every partition that has a leader
 * @param columns the ascending order of each column, by its value of the parameter {@code sort}
 */
record TableDefinition<T>(
    Function<T, Stream<String>> names,
    Function<T, Stream<String>> labels,
    Map<String, Comparator<T>> columns) {

  /** Returns the matching rows in the requested order. Equal rows keep their given order. */
  List<T> select(ApiRequest request, Stream<T> rows) {
    String filter = request.parameter("filter").strip().toLowerCase(Locale.ROOT);
    Stream<T> matching = filter.isEmpty() ? rows : rows.filter(row -> matches(row, filter));
    return (request.hasParameter("sort") ? matching.sorted(orderOf(request)) : matching).toList();
  }

  private boolean matches(T row, String filter) {
    return names.apply(row).anyMatch(it -> it.toLowerCase(Locale.ROOT).contains(filter))
        || labels.apply(row).anyMatch(filter::equalsIgnoreCase);
  }

  private Comparator<T> orderOf(ApiRequest request) {
    Comparator<T> ascending = columns.get(request.parameter("sort"));
    if (ascending == null) {
      throw request.invalidParameter("sort", String.join(", ", new TreeSet<>(columns.keySet())));
    }
    return switch (request.parameter("order")) {
      case "", "ascending" -> ascending;
      case "descending" -> ascending.reversed();
      default -> throw request.invalidParameter("order", "ascending, descending");
    };
  }
}
