package io.tidemark.entities;

import akka.NotUsed;
import akka.persistence.query.Offset;
import akka.stream.javadsl.Source;
import io.tidemark.cluster.internal.journal.ScanFilter;
import io.tidemark.entities.internal.journal.JournalStores;
import io.tidemark.entities.internal.reader.QueryMode;
import io.tidemark.entities.internal.reader.ScanResult;
import io.tidemark.entities.internal.reader.SharedJournalReader;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import java.util.function.Supplier;

/** A query by tag or by slices, whose elements have a {@link JournalOffset}. */
record OffsetQuery(JournalStores stores, ScanFilter filter, Offset from, QueryMode reach) {
  /** The elements of a record, each with the same index in each run. Null ones are left out. */
  interface Elements<T> {
    CompletionStage<List<Function<Offset, T>>> of(ScanResult found);
  }

  /**
   * @param elements gives one for each run
   */
  <T> Source<T, NotUsed> source(Supplier<Elements<T>> elements) {

    JournalOffset start =
        JournalOffset.startOf(from, stores.journal(), filter.minSlice(), filter.maxSlice());
    return SharedJournalReader.of(stores)
        .elements(
            filter,
            start.starts(),
            reach,
            () -> {
              Elements<T> own = elements.get();
              AtomicReference<JournalOffset> at = new AtomicReference<>(start);
              return found ->
                  own.of(found)
                      .thenApply(
                          all ->
                              withOffsets(
                                  all,
                                  found,
                                  at.getAndUpdate(
                                      it -> it.with(found.partition(), found.after(), 0))));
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
