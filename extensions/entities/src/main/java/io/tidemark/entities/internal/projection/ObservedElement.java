package io.tidemark.entities.internal.projection;

import akka.persistence.query.Offset;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * An element of a query that a {@link QueryObserver} follows, or a placeholder that carries the
 * offset after a record for which the query emits nothing more.
 *
 * @param element null in a placeholder
 */
public record ObservedElement<T>(Offset offset, @Nullable T element) {
  /**
   * Wraps the functions that build one record's elements. A null entry stands for an element that
   * is not emitted. If the list is empty or ends with null, the result ends with a placeholder, so
   * that the observer learns the offset after the record.
   */
  public static <T> List<Function<Offset, ObservedElement<T>>> wrapFactories(
      List<Function<Offset, T>> elementFactories) {
    List<Function<Offset, ObservedElement<T>>> wrapped = new ArrayList<>();
    for (Function<Offset, T> factory : elementFactories) {
      wrapped.add(
          factory == null ? null : offset -> new ObservedElement<>(offset, factory.apply(offset)));
    }
    Function<Offset, ObservedElement<T>> placeholder =
        offset -> new ObservedElement<>(offset, null);
    if (wrapped.isEmpty()) {
      wrapped.add(placeholder);
    } else if (wrapped.get(wrapped.size() - 1) == null) {
      wrapped.set(wrapped.size() - 1, placeholder);
    }
    return wrapped;
  }

  /** Tells the observer about the offset, and returns what the query emits. */
  public List<T> reportTo(QueryObserver observer) {
    if (element == null) {
      observer.handleAdvanced(offset);
      return List.of();
    }
    observer.handleEmitted(offset);
    return List.of(element);
  }
}
