package io.tidemark.entities;

import akka.NotUsed;
import akka.persistence.query.Offset;
import akka.stream.javadsl.Source;
import io.tidemark.entities.internal.journal.JournalStores;
import io.tidemark.entities.internal.reader.QueryMode;
import io.tidemark.entities.internal.reader.ScanResult;
import io.tidemark.entities.internal.reader.SharedJournalReader;
import io.tidemark.internal.entityjournal.ScanFilter;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Builds the stream for a persistence query by tag or by slices, and gives each element the {@link
 * JournalOffset} from which the query can resume.
 *
 * <p>One record in the log can yield several elements, for example all events of a {@code
 * persistAll}. An offset therefore also counts the elements already emitted from the last record,
 * and a resumed query skips exactly those.
 */
record OffsetQuery(JournalStores stores, ScanFilter filter, Offset from, QueryMode mode) {
  /**
   * Converts a record into elements. An element must have the same index whenever the record is
   * read, because offsets refer to it. Null marks an element that is not emitted.
   */
  interface Elements<T> {
    CompletionStage<List<Function<Offset, T>>> of(ScanResult found);
  }

  /**
   * @param elements creates a converter for each materialization
   */
  <T> Source<T, NotUsed> source(Supplier<Elements<T>> elements) {

    JournalOffset start =
        JournalOffset.startOf(from, stores.journal(), filter.minSlice(), filter.maxSlice());
    return SharedJournalReader.of(stores)
        .elements(
            filter,
            start.starts(),
            mode,
            () -> {
              Elements<T> converter = elements.get();
              AtomicReference<JournalOffset> position = new AtomicReference<>(start);
              return found ->
                  converter
                      .of(found)
                      .thenApply(
                          all ->
                              withOffsets(
                                  all,
                                  found,
                                  position.getAndUpdate(
                                      previous ->
                                          previous.with(found.partition(), found.after(), 0))));
            });
  }

  private static <T> List<T> withOffsets(
      List<Function<Offset, T>> all, ScanResult found, JournalOffset before) {
    List<T> fresh = new ArrayList<>();
    for (int i = before.emitted(found.partition(), found.after()); i < all.size(); i++) {
      if (all.get(i) != null) {
        int emitted = i + 1 == all.size() ? 0 : i + 1;
        fresh.add(all.get(i).apply(before.with(found.partition(), found.after(), emitted)));
      }
    }
    return fresh;
  }
}
