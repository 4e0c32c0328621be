package io.tidemark.internal.entityjournal.store;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.tidemark.common.ErrorCode;
import io.tidemark.common.JournalException;
import io.tidemark.common.TidemarkException;
import io.tidemark.internal.dispatch.FailureCauses;
import io.tidemark.internal.entityjournal.EntityHeads;
import io.tidemark.internal.entityjournal.JournalCommand;
import io.tidemark.internal.entityjournal.JournalCommand.Append;
import io.tidemark.internal.entityjournal.JournalCommand.Entry;
import io.tidemark.internal.entityjournal.JournalCommand.Result;
import io.tidemark.internal.entityjournal.JournalPartitions;
import io.tidemark.internal.entityjournal.JournalRecord;
import io.tidemark.internal.entityjournal.StreamId;
import io.tidemark.internal.entityjournal.WaypointQuery;
import io.tidemark.internal.format.StreamPage;
import io.tidemark.internal.format.StreamWalk;
import io.tidemark.internal.record.Record;
import io.tidemark.internal.stream.StreamHead;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * Appends to and reads one stream of the replicated journal, that is, one entity's events,
 * snapshots or durable state. The event, snapshot and durable state stores share this class, which
 * retries operations that race with compaction or another writer, and adds the persistence ID to
 * errors.
 *
 * @param asOfOffset the partition's log offset when the entity recovered. Appends fail if the
 *     entity was purged (completely erased) at or after this offset, so that a running entity
 *     cannot write erased data back; see {@link Append}
 */
public record EntityStream(JournalPartitions partitions, StreamId id, long asOfOffset) {
  /** The size of a page of records, chosen to fit into the frames of Akka's transport. */
  static final int PAGE_BYTES = 128 << 10;

  public static final int MAX_ID_CHARS = 1_000;

  /** How often an operation is attempted when compaction or another writer interferes with it. */
  private static final int MAX_ATTEMPTS = 5;

  public EntityStream {
    String persistenceId = id.persistenceId();
    // UTF-8 encodes an unpaired surrogate as '?', which could give two entities the same key.
    if (persistenceId.length() > MAX_ID_CHARS
        || persistenceId
            .codePoints()
            .anyMatch(it -> Character.getType(it) == Character.SURROGATE)) {
      throw new JournalException(
          ErrorCode.INVALID_REQUEST,
          "Entity %.100s: allowed are IDs of up to %s whole characters"
              .formatted(persistenceId, MAX_ID_CHARS));
    }
  }

  EntityStream(JournalPartitions partitions, StreamId id) {
    this(partitions, id, JournalCommand.ANY);
  }

  /**
   * Creates a request that reads a stream backwards from its last record with one record in each
   * page, for callers that usually need only the newest record.
   */
  public static StreamWalk recordByRecord(StreamHead head, long minSequenceNr) {
    return new StreamWalk(
        head.offset(), /* minOffset= */ 0, minSequenceNr, /* maxBytes= */ 0, Integer.MAX_VALUE);
  }

  private int partition() {
    return partitions.journal().partitionOf(id);
  }

  /**
   * Reads where the entity's events, snapshots and durable state end. The result is empty if an
   * earlier write may still commit.
   */
  CompletionStage<Optional<EntityHeads>> readEntityHeads() {
    return withEntityInErrors(partitions.readEntityHeads(partition(), id.persistenceId()));
  }

  /**
   * Looks up the stream's highest sequence number and last offset for a recovery, including all
   * earlier writes that may still commit. It tries a read first, and falls back to a command that
   * is ordered after those writes.
   */
  CompletionStage<Result> recover() {
    return readEntityHeads()
        .thenCompose(
            heads -> {
              if (heads.isEmpty()) {
                return recoverByCommand();
              }
              return CompletableFuture.completedFuture(heads.get().toRecoveryResult(id.kind()));
            });
  }

  private CompletionStage<Result> recoverByCommand() {
    return withEntityInErrors(
        partitions.runCommand(partition(), new JournalCommand.Recover(id.key())));
  }

  /** Reads the stream's highest sequence number and the offset of its last record. */
  CompletionStage<StreamHead> readHead() {
    return withEntityInErrors(partitions.readHead(partition(), id.key()));
  }

  /** Reads the response to a {@link WaypointQuery} for this stream of events. */
  CompletionStage<StreamHead> readWaypoint(long sequenceNr) {
    String query = new WaypointQuery(id.persistenceId(), sequenceNr).encode();
    return withEntityInErrors(partitions.readHead(partition(), query));
  }

  private CompletionStage<Result> sendAppend(
      long expectedSequenceNr, long expectedOffset, List<Entry> entries) {
    return withEntityInErrors(
        partitions.runCommand(
            partition(),
            new Append(id.key(), expectedSequenceNr, expectedOffset, asOfOffset, entries)));
  }

  /**
   * Appends the entries if the stream's highest sequence number and last offset are the expected
   * ones, and returns their new values. If only the offset differs, the failure is one that {@link
   * #runFromHead} retries.
   */
  CompletionStage<StreamHead> compareAndAppend(
      long expectedSequenceNr, long expectedOffset, List<Entry> entries) {
    return sendAppend(expectedSequenceNr, expectedOffset, entries)
        .thenCompose(
            result -> {
              StreamHead head = result.head();
              if (result.accepted()) {
                return CompletableFuture.completedFuture(head);
              }
              if (expectedSequenceNr == JournalCommand.ANY
                  || expectedSequenceNr == head.sequenceNr()) {
                throw newException(
                    ErrorCode.CONCURRENT_MODIFICATION,
                    "another node changes it at the same time. Nothing was written; try again");
              }
              return describeLastWriter(head)
                  .thenApply(
                      writer -> {
                        throw sequenceNrConflict(expectedSequenceNr + 1, head, writer);
                      });
            });
  }

  /** Erases the entity. */
  CompletionStage<Void> purge(JournalCommand.Purge purge) {
    return withEntityInErrors(partitions.runCommand(partition(), purge)).thenApply(result -> null);
  }

  /** Reads the next page of the stream's records, newest first. */
  public CompletionStage<StreamPage> readPage(StreamWalk walk) {
    if (walk.hasEnded()) {
      return CompletableFuture.completedFuture(StreamPage.EMPTY);
    }
    return withEntityInErrors(partitions.readStream(partition(), walk))
        .thenApply(
            response -> {
              if (response.error() != ErrorCode.NONE) {
                throw newException(
                    response.error(),
                    "its records from offset %s back cannot be read (%s). Check the replicas of %s-%s"
                        .formatted(
                            walk.offset(),
                            response.error(),
                            partitions.journal().topic(),
                            partition()));
              }
              return response.page();
            });
  }

  /**
   * Loads a value that is stored in several parts, once the node has memory for it. It reserves
   * twice the value's size, because the heap holds both the parts and the joined value.
   */
  <T> CompletionStage<T> withReservedMemory(long bytes, Supplier<CompletionStage<T>> load) {
    return partitions.withReservedMemory(2 * bytes, load);
  }

  /**
   * Passes the stream's records to the visitor, newest first, until the visitor returns false or no
   * record is left.
   */
  CompletionStage<Void> readBackwards(StreamWalk walk, Predicate<Record> visitor) {
    return readPage(walk)
        .thenCompose(
            page -> {
              for (Record record : recordsOf(page)) {
                if (!visitor.test(record)) {
                  return CompletableFuture.completedFuture(null);
                }
              }
              if (page.next() < 0) {
                return CompletableFuture.completedFuture(null);
              }
              return readBackwards(walk.after(page), visitor);
            });
  }

  /**
   * Returns a page's records after checking that they belong to this stream. The journal's index
   * stores only hashes of keys, so a collision could otherwise return another entity's data.
   */
  List<Record> recordsOf(StreamPage page) {
    List<Record> records = page.records();
    if (!records.isEmpty() && !UTF_8.encode(id.key()).equals(records.get(0).key())) {
      throw newException(
          ErrorCode.CORRUPT_MESSAGE,
          "its link leads to another stream at offset %s of %s-%s"
              .formatted(page.offset(), partitions.journal().topic(), partition()));
    }
    return records;
  }

  /**
   * Runs an operation on the stream's current head, that is, its highest sequence number and last
   * offset. If compaction or another writer interferes, it reads the head again and retries a few
   * times.
   */
  <T> CompletionStage<T> runFromHead(Function<StreamHead, CompletionStage<T>> operation) {
    return runFromHead(readHead(), operation);
  }

  /**
   * Runs an operation on a head (highest sequence number and last offset) that the caller has
   * looked up. If compaction or another writer interferes, it reads the head again and retries a
   * few times.
   */
  <T> CompletionStage<T> runFromHead(
      CompletionStage<StreamHead> head, Function<StreamHead, CompletionStage<T>> operation) {
    CompletionStage<T> result = head.thenCompose(operation);
    for (int i = 1; i < MAX_ATTEMPTS; i++) {
      result =
          result.exceptionallyCompose(
              failure -> {
                if (isConcurrentChange(failure)) {
                  return readHead().thenCompose(operation);
                }
                return CompletableFuture.failedFuture(failure);
              });
    }
    return result;
  }

  /**
   * Returns whether an operation failed because compaction removed a record that it needed, or
   * because another writer appended to the stream.
   */
  static boolean isConcurrentChange(Throwable failure) {
    return FailureCauses.unwrap(failure) instanceof JournalException cause
        && (cause.error() == ErrorCode.OFFSET_OUT_OF_RANGE
            || cause.error() == ErrorCode.CONCURRENT_MODIFICATION);
  }

  /** Returns the maximum total size of the values in one append. */
  int maxValueBytes() {
    return partitions.maxBytes()
        - 2 * JournalCommand.RECORD_OVERHEAD_BYTES
        - id.key().getBytes(UTF_8).length;
  }

  /** Creates an exception whose message names the entity. */
  JournalException newException(ErrorCode error, String reason) {
    return new JournalException(error, "Entity %s: %s".formatted(id.persistenceId(), reason));
  }

  /**
   * Creates the exception for an append whose sequence number does not continue the stored ones,
   * with the likely cause.
   */
  private JournalException sequenceNrConflict(long sequenceNr, StreamHead head, String writer) {
    String reason;
    if (head.sequenceNr() >= sequenceNr) {
      reason =
          "%s has written up to %s. The entity runs twice, or a write has arrived late"
              .formatted(writer, head.sequenceNr());
    } else {
      reason =
          "its highest sequence number is %s. It was purged, or an earlier write has failed"
              .formatted(head.sequenceNr());
    }
    return newException(
        ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER,
        "the journal refuses sequence number %s from node %s, because %s. Nothing was written; the entity must recover again"
            .formatted(sequenceNr, partitions.brokerId(), reason));
  }

  /**
   * Describes who wrote the stream's last events or state, for an error message. The result is
   * "another writer" if that cannot be determined.
   */
  private CompletionStage<String> describeLastWriter(StreamHead head) {
    String[] writer = {"another writer"};
    return readBackwards(
            recordByRecord(head, head.sequenceNr()),
            record -> {
              JournalRecord value = JournalRecord.decode(record.requireValue());
              if (value instanceof JournalRecord.State state) {
                writer[0] = "a writer on node " + state.node();
              } else if (value instanceof JournalRecord.Events write && !write.events().isEmpty()) {
                writer[0] =
                    "the writer %s on node %s"
                        .formatted(write.events().get(0).writer(), write.node());
              } else {
                return !(value instanceof JournalRecord.LargeValueCommit);
              }
              return false;
            })
        .handle((done, failure) -> writer[0]);
  }

  /** Wraps any failure of the stage in a {@link JournalException} that names the entity. */
  private <T> CompletionStage<T> withEntityInErrors(CompletionStage<T> stage) {
    return stage.exceptionally(
        thrown -> {
          Throwable cause = FailureCauses.unwrap(thrown);
          throw new JournalException(
              cause instanceof TidemarkException tidemarkException
                  ? tidemarkException.error()
                  : ErrorCode.UNKNOWN_SERVER_ERROR,
              "Entity %s: %s".formatted(id.persistenceId(), cause.getMessage()),
              cause);
        });
  }
}
