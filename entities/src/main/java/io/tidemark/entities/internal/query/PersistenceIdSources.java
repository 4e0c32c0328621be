package io.tidemark.entities.internal.query;

import static java.nio.charset.StandardCharsets.UTF_8;

import akka.NotUsed;
import akka.stream.javadsl.Source;
import io.tidemark.cluster.internal.journal.IndexKey;
import io.tidemark.cluster.internal.journal.ScanFilter;
import io.tidemark.cluster.internal.journal.ScannedRecord;
import io.tidemark.cluster.internal.journal.StreamId;
import io.tidemark.entities.internal.journal.JournalStores;
import io.tidemark.entities.internal.reader.QueryMode;
import io.tidemark.entities.internal.reader.QueryStartPosition;
import io.tidemark.entities.internal.reader.SharedJournalReader;
import io.tidemark.internal.stream.StreamHead;
import io.tidemark.internal.stream.StreamIndex;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import java.util.stream.IntStream;

/** The IDs of the entities with events, or with a durable state. Each run scans the log. */
public record PersistenceIdSources(JournalStores stores, StreamId.Kind kind) {
  /**
   * It remembers a hash of each ID, because the cleaner may have removed a stream's first record.
   */
  public Source<String, NotUsed> all(QueryMode reach) {
    return entries(reach)
        .statefulMapConcat(
            () -> {
              StreamIndex seen = new StreamIndex(UUID.randomUUID());
              return it -> {
                ByteBuffer key = UTF_8.encode(it.id().persistenceId());
                if (it.isPurge()) {
                  seen.remove(key);
                } else if (it.link().number() > 0 && seen.get(key).offset() < 0) {
                  seen.put(key, new StreamHead(0, 0));
                  return List.of(it.id().persistenceId());
                }
                return List.<String>of();
              };
            });
  }

  /** The first ones after an ID, in the order of {@link String#compareTo}. */
  public Source<String, NotUsed> page(
      Optional<String> after, long limit, Predicate<StreamId> isListed) {
    return Source.lazySingle(TreeSet<String>::new)
        .flatMapConcat(
            empty ->
                entries(QueryMode.CURRENT)
                    .filter(it -> it.link().number() > 0 && isListed.test(it.id()))
                    .map(it -> it.id().persistenceId())
                    .filter(id -> after.isEmpty() || id.compareTo(after.get()) > 0)
                    .fold(
                        empty,
                        (first, id) -> {
                          if (first.add(id) && first.size() > limit) {
                            first.pollLast();
                          }
                          return first;
                        }))
        .mapConcat(first -> first);
  }

  private Source<ScannedRecord, NotUsed> entries(QueryMode reach) {
    Map<Integer, QueryStartPosition> from = new HashMap<>();
    IntStream.range(0, stores.journal().partitions())
        .forEach(it -> from.put(it, QueryStartPosition.FIRST));
    return SharedJournalReader.of(stores)
        .elements(
            ScanFilter.of(IndexKey.all(kind)).withoutValues(),
            from,
            reach,
            () -> found -> CompletableFuture.completedFuture(List.of(found.entry())));
  }
}
