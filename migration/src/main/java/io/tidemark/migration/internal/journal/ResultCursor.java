package io.tidemark.migration.internal.journal;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Supplier;

/** Reads a result piece by piece. */
public interface ResultCursor<T> extends AutoCloseable {
  /** Returns null at the end, and from then on. */
  T next();

  @Override
  default void close() {}

  /** Reads the rest, and closes the cursor. */
  default void forEach(Consumer<T> action) {
    try {
      for (T it = next(); it != null; it = next()) {
        action.accept(it);
      }
    } finally {
      close();
    }
  }

  default List<T> toList() {
    List<T> all = new ArrayList<>();
    forEach(all::add);
    return all;
  }

  /** Closes the cursor. */
  default Optional<T> first() {
    try {
      return Optional.ofNullable(next());
    } finally {
      close();
    }
  }

  static <T> ResultCursor<T> of(Supplier<T> elements, Runnable onClose) {
    return new ResultCursor<>() {
      @Override
      public T next() {
        return elements.get();
      }

      @Override
      public void close() {
        onClose.run();
      }
    };
  }

  /** An empty page is not the end. */
  static <T> ResultCursor<T> flatten(ResultCursor<List<T>> pages) {
    Deque<T> rest = new ArrayDeque<>();
    return of(
        () -> {
          List<T> page;
          while (rest.isEmpty() && (page = pages.next()) != null) {
            rest.addAll(page);
          }
          return rest.poll();
        },
        pages::close);
  }
}
