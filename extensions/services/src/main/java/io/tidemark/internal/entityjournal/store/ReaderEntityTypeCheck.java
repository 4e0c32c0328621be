package io.tidemark.internal.entityjournal.store;

import static io.tidemark.internal.entityjournal.JournalCommand.ANY;

import io.tidemark.common.ErrorCode;
import io.tidemark.common.JournalException;
import io.tidemark.internal.entityjournal.JournalCommand.Append;
import io.tidemark.internal.entityjournal.JournalCommand.Entry;
import io.tidemark.internal.entityjournal.JournalCommand.Result;
import io.tidemark.internal.entityjournal.JournalPartitions;
import io.tidemark.internal.format.FieldReader;
import io.tidemark.internal.format.FieldWriter;
import io.tidemark.internal.stream.StreamHead;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * Prevents an outbox from being switched to another entity type under the same name.
 *
 * <p>The stored offset of such a reader of the replicated journal also advances past the events of
 * other types, so after such a switch it would silently miss the new type's earlier events. This
 * class stores the type in the journal partition on first use, and fails if a later start names a
 * different one.
 *
 * @param reader the kind and name of the outbox, such as {@code outbox/orders}
 */
public record ReaderEntityTypeCheck(JournalPartitions partitions, String reader, int partition) {
  /** Stores the entity type on first use, and fails if a different type is already stored. */
  public CompletionStage<Void> requireEntityType(String entityType) {
    return partitions
        .readHead(partition, key())
        .thenCompose(
            head ->
                readStoredTypes(head)
                    .thenCompose(
                        storedTypes -> {
                          if (storedTypes.isEmpty()) {
                            // Check again afterwards, because another node may have stored a type
                            // first.
                            return writeStoredTypes(head.offset(), List.of(entityType))
                                .thenCompose(result -> requireEntityType(entityType));
                          }
                          if (!storedTypes.contains(entityType)) {
                            throw new JournalException(
                                ErrorCode.INVALID_CONFIG,
                                "%s has read the entity type '%s', so it would skip the earlier events of '%s'. Give it a new name"
                                    .formatted(reader, storedTypes.get(0), entityType));
                          }
                          return CompletableFuture.completedFuture(null);
                        }));
  }

  /**
   * Returns whether the outbox may be reading this entity type, which is the case unless another
   * type is stored for it.
   */
  public CompletionStage<Boolean> mayRead(String entityType) {
    return partitions
        .readHead(partition, key())
        .thenCompose(this::readStoredTypes)
        .thenApply(storedTypes -> storedTypes.isEmpty() || storedTypes.contains(entityType));
  }

  /** Removes the stored entity type, for a reader whose offset is being deleted. */
  public CompletionStage<Result> removeEntityType() {
    return writeStoredTypes(ANY, List.of());
  }

  /** Reads the stored entity type. The list has one element, or none if no type is stored. */
  private CompletionStage<List<String>> readStoredTypes(StreamHead head) {
    if (head.offset() < 0) {
      return CompletableFuture.completedFuture(List.of());
    }
    return partitions
        .readStream(partition, EntityStream.recordByRecord(head, /* minSequenceNr= */ 0))
        .thenApply(
            response -> {
              if (response.error() != ErrorCode.NONE) {
                throw new JournalException(
                    response.error(),
                    "%s cannot read its entity type (%s). Check the replicas of %s-%s"
                        .formatted(
                            reader, response.error(), partitions.journal().topic(), partition));
              }
              return new FieldReader(response.page().records().get(0).requireValue())
                  .readList(FieldReader::readString);
            });
  }

  /**
   * Replaces the stored entity type if its record is still at the expected offset. An empty list
   * removes the type.
   */
  private CompletionStage<Result> writeStoredTypes(long expectedOffset, List<String> types) {
    Entry entry =
        new Entry(
            0,
            Entry.KEEP_NONE,
            new FieldWriter().writeList(types, FieldWriter::writeString).toBuffer());
    // Mark the append as a migration's, so that it also succeeds while a migration has closed the
    // journal. That is safe because it changes no entity.
    return partitions.runCommand(
        partition, Append.unfenced(key(), ANY, expectedOffset, List.of(entry)));
  }

  private String key() {
    return "types/" + reader;
  }
}
