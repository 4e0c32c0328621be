package io.tidemark.migration.internal.journal;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A blocking iterator over a query result that may be too large for the heap, such as all events of
 * a journal that is being migrated. It must be closed, because it can hold a database connection.
 */
public interface ResultCursor<T> extends AutoCloseable {
  /** Returns the next element, or null once the result is exhausted. */
  @Nullable T next();

  @Override
  default void close() {}

  /** Passes each remaining element to the action, and closes the cursor. */
  default void forEach(Consumer<T> action) {
    try {
      for (T element = next(); element != null; element = next()) {
        action.accept(element);
      }
    } finally {
      close();
    }
  }

  /** Reads the remaining elements into a list, and closes the cursor. */
  default List<T> toList() {
    List<T> elements = new ArrayList<>();
    forEach(elements::add);
    return elements;
  }

  /** Returns the next element, if any, and closes the cursor. */
  default Optional<T> first() {
    try {
      return Optional.ofNullable(next());
    } finally {
      close();
    }
  }

  static <T> ResultCursor<T> empty() {
    return () -> null;
  }

  /**
   * Returns a cursor over the supplied elements. The supplier ends the result by returning null.
   */
  static <T> ResultCursor<T> of(Supplier<@Nullable T> elements, Runnable onClose) {
    return new ResultCursor<>() {
      @Override
      public @Nullable T next() {
        return elements.get();
      }

      @Override
      public void close() {
        onClose.run();
      }
    };
  }

  /** Concatenates pages. Only null ends the result; an empty page does not. */
  static <T> ResultCursor<T> flatten(ResultCursor<List<T>> pages) {
    Deque<T> buffered = new ArrayDeque<>();
    return of(
        () -> {
          while (buffered.isEmpty()) {
            List<T> page = pages.next();
            if (page == null) {
              return null;
            }
            buffered.addAll(page);
          }
          return buffered.poll();
        },
        pages::close);
  }
}
