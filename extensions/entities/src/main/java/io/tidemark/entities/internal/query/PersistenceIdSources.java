package io.tidemark.entities.internal.query;

import static java.nio.charset.StandardCharsets.UTF_8;

import akka.NotUsed;
import akka.stream.javadsl.Source;
import io.tidemark.entities.internal.journal.JournalStores;
import io.tidemark.entities.internal.reader.PageCheck;
import io.tidemark.entities.internal.reader.QueryMode;
import io.tidemark.entities.internal.reader.QueryStartPosition;
import io.tidemark.entities.internal.reader.SharedJournalReader;
import io.tidemark.internal.entityjournal.IndexKey;
import io.tidemark.internal.entityjournal.ScanFilter;
import io.tidemark.internal.entityjournal.ScannedRecord;
import io.tidemark.internal.entityjournal.StreamId;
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
import java.util.stream.IntStream;

/**
 * Implements the queries that list persistence IDs, either of event-sourced entities or of durable
 * state entities. Each query scans all partitions of the replicated journal, without fetching the
 * payloads, and removes duplicate IDs.
 */
public record PersistenceIdSources(JournalStores stores, StreamId.Kind kind) {
  /**
   * Emits each ID once, by remembering its hash. Looking only for sequence number 1 would miss
   * entities whose first record has been removed by compaction.
   */
  public Source<String, NotUsed> allIds(QueryMode mode) {
    return scanWithoutPayloads(mode)
        .statefulMapConcat(
            () -> {
              StreamIndex seen = new StreamIndex(UUID.randomUUID());
              return record -> {
                ByteBuffer key = UTF_8.encode(record.id().persistenceId());
                if (record.isPurge()) {
                  seen.remove(key);
                } else if (record.link().sequenceNr() > 0 && seen.get(key).offset() < 0) {
                  seen.put(key, new StreamHead(0, 0));
                  return List.of(record.id().persistenceId());
                }
                return List.<String>of();
              };
            });
  }

  /**
   * Emits up to {@code limit} IDs after the given one, in the order of {@link String#compareTo}.
   */
  public Source<String, NotUsed> pageOfIds(Optional<String> afterId, long limit) {
    return Source.lazySingle(TreeSet<String>::new)
        .flatMapConcat(
            empty ->
                scanWithoutPayloads(QueryMode.CURRENT)
                    .filter(it -> it.link().sequenceNr() > 0)
                    .map(it -> it.id().persistenceId())
                    .filter(id -> afterId.isEmpty() || id.compareTo(afterId.get()) > 0)
                    .fold(
                        empty,
                        (smallestIds, id) -> {
                          if (smallestIds.add(id) && smallestIds.size() > limit) {
                            smallestIds.pollLast();
                          }
                          return smallestIds;
                        }))
        .mapConcat(smallestIds -> smallestIds);
  }

  private Source<ScannedRecord, NotUsed> scanWithoutPayloads(QueryMode mode) {
    return new JournalSources(stores).whenReadable(mode, () -> scanAllPartitions(mode));
  }

  private Source<ScannedRecord, NotUsed> scanAllPartitions(QueryMode mode) {
    Map<Integer, QueryStartPosition> startPositions = new HashMap<>();
    IntStream.range(0, stores.requireJournal().partitions())
        .forEach(it -> startPositions.put(it, QueryStartPosition.BEGINNING));
    return SharedJournalReader.of(stores)
        .readElements(
            ScanFilter.of(IndexKey.all(kind)).withoutValues(),
            startPositions,
            mode,
            _ -> PageCheck.NONE,
            () -> scanResult -> CompletableFuture.completedFuture(List.of(scanResult.record())));
  }
}
