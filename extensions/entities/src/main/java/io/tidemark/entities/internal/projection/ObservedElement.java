package io.tidemark.entities.internal.projection;

import org.jspecify.annotations.Nullable;
import akka.persistence.query.Offset;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;

/**
 * An element of a query that a {@link QueryObserver} follows, or a placeholder that carries the
 * offset after a record for which the query emits nothing more.
 *
 * @param element null in a placeholder
 */
public record ObservedElement<T>(Offset offset, @Nullable T element) {
  /** Wraps the functions that build one record's elements. A null entry stands for an element that is not emitted. If the list is empty or ends with null, the result ends with a placeholder, so that the observer learns the offset after the record. */
  public static <T> List<Function<Offset, ObservedElement<T>>> of(
      List<Function<Offset, T>> elements) {
    List<Function<Offset, ObservedElement<T>>> all = new ArrayList<>();
    for (Function<Offset, T> element : elements) {
      all.add(element == null ? null : at -> new ObservedElement<>(at, element.apply(at)));
    }
    Function<Offset, ObservedElement<T>> placeholder = at -> new ObservedElement<>(at, null);
    if (all.isEmpty()) {
      all.add(placeholder);
    } else if (all.get(all.size() - 1) == null) {
      all.set(all.size() - 1, placeholder);
    }
    return all;
  }

  /** Tells the observer about the offset, and returns what the query emits. */
  public List<T> reportTo(QueryObserver observer) {
    if (element == null) {
      observer.passed(offset);
      return List.of();
    }
    observer.emitted(offset);
    return List.of(element);
  }
}
