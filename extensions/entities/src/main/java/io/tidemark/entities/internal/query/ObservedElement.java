package io.tidemark.entities.internal.query;

import akka.persistence.query.Offset;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * An element of a query that a {@link QueryObserver} follows, or a placeholder that carries the
 * offset after something that the query does not emit.
 *
 * @param element null in a placeholder
 */
public record ObservedElement<T>(Offset offset, @Nullable T element) {
  /**
   * Wraps the functions that build one record's elements. A null entry stands for an element that
   * is not emitted. It becomes a placeholder, and so does an empty list, so that the observer
   * learns the offset after the record.
   */
  public static <T> List<Function<Offset, ObservedElement<T>>> wrapFactories(
      List<Function<Offset, T>> elementFactories) {
    if (elementFactories.isEmpty()) {
      return List.of(offset -> new ObservedElement<>(offset, null));
    }
    return elementFactories.stream()
        .<Function<Offset, ObservedElement<T>>>map(
            factory ->
                offset ->
                    new ObservedElement<>(offset, factory == null ? null : factory.apply(offset)))
        .toList();
  }
}
