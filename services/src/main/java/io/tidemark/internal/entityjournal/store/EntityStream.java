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
 * @param since the partition's log offset when the entity recovered. Appends fail if the entity was
 *     purged (completely erased) at or after this offset, so that a running entity cannot write
 *     erased data back; see {@link Append}
 */
public record EntityStream(JournalPartitions streams, StreamId id, long since) {
  /** The size of a page of records, chosen to fit into the frames of Akka's transport. */
  static final int PAGE_BYTES = 128 << 10;

  public static final int MAX_ID_CHARS = 1_000;

  /** How often an operation is attempted when compaction or another writer interferes with it. */
  private static final int ATTEMPTS = 5;

  public EntityStream {
    String text = id.persistenceId();
    // UTF-8 encodes an unpaired surrogate as '?', which could give two entities the same key.
    if (text.length() > MAX_ID_CHARS
        || text.codePoints().anyMatch(it -> Character.getType(it) == Character.SURROGATE)) {
      throw new JournalException(
          ErrorCode.INVALID_REQUEST,
          "Entity %.100s: allowed are IDs of up to %s whole characters"
              .formatted(text, MAX_ID_CHARS));
    }
  }

  EntityStream(JournalPartitions streams, StreamId id) {
    this(streams, id, JournalCommand.ANY);
  }

  private int partition() {
    return streams.journal().partitionOf(id);
  }

  CompletionStage<Optional<EntityHeads>> settledHeads() {
    return withEntityInErrors(streams.settledHeads(partition(), id.persistenceId()));
  }

  /**
   * Looks up the stream's head for a recovery, including all earlier writes that may still commit.
   * It tries a read first, and falls back to a command that is ordered after those writes.
   */
  CompletionStage<Result> recover() {
    return settledHeads()
        .thenCompose(
            heads ->
                heads.isPresent()
                    ? CompletableFuture.completedFuture(heads.get().recoveryOf(id.kind()))
                    : recoverByCommand());
  }

  private CompletionStage<Result> recoverByCommand() {
    return withEntityInErrors(streams.run(partition(), new JournalCommand.Recover(id.key())));
  }

  CompletionStage<StreamHead> head() {
    return withEntityInErrors(streams.head(partition(), id.key()));
  }

  private CompletionStage<Result> append(long number, long offset, List<Entry> entries) {
    return withEntityInErrors(
        streams.run(partition(), new Append(id.key(), number, offset, since, entries)));
  }

  /**
   * Appends the entries if the stream's head has the expected sequence number and offset. If only
   * the offset differs, the failure is one that {@link #fromHead} retries.
   */
  CompletionStage<StreamHead> appendBehind(long number, long offset, List<Entry> entries) {
    return append(number, offset, entries)
        .thenCompose(
            result -> {
              StreamHead head = result.head();
              if (result.accepted()) {
                return CompletableFuture.completedFuture(head);
              }
              if (number == JournalCommand.ANY || number == head.number()) {
                throw failure(
                    ErrorCode.CONCURRENT_MODIFICATION,
                    "another node changes it at the same time. Nothing was written; try again");
              }
              return writerOf(head)
                  .thenApply(
                      writer -> {
                        throw refusal(number + 1, head, writer);
                      });
            });
  }

  CompletionStage<Boolean> purge(JournalCommand.Purge purge) {
    return withEntityInErrors(streams.run(partition(), purge))
        .thenApply(JournalCommand.Result::accepted);
  }

  CompletionStage<StreamPage> page(StreamWalk walk) {
    if (walk.hasEnded()) {
      return CompletableFuture.completedFuture(StreamPage.EMPTY);
    }
    return withEntityInErrors(streams.read(partition(), walk))
        .thenApply(
            response -> {
              if (response.error() != ErrorCode.NONE) {
                throw failure(
                    response.error(),
                    "its records from offset %s back cannot be read (%s). Check the replicas of %s-%s"
                        .formatted(
                            walk.offset(),
                            response.error(),
                            streams.journal().topic(),
                            partition()));
              }
              return response.page();
            });
  }

  /**
   * Runs a load once twice the value's size has been reserved, because the heap holds both the
   * parts and the joined value.
   */
  <T> CompletionStage<T> withMemory(long bytes, Supplier<CompletionStage<T>> load) {
    return streams.withMemory(2 * bytes, load);
  }

  /** Passes the records to the visitor, the newest first, until it returns false. */
  CompletionStage<Void> walk(StreamWalk walk, Predicate<Record> visitor) {
    return page(walk)
        .thenCompose(
            page -> {
              for (Record record : recordsOf(page)) {
                if (!visitor.test(record)) {
                  return CompletableFuture.completedFuture(null);
                }
              }
              return page.next() < 0
                  ? CompletableFuture.completedFuture(null)
                  : walk(walk.after(page), visitor);
            });
  }

  /**
   * Returns a page's records after checking that they belong to this stream. The journal's index
   * stores only hashes of keys, so a collision could otherwise return another entity's data.
   */
  List<Record> recordsOf(StreamPage page) {
    List<Record> records = page.records();
    if (!records.isEmpty() && !UTF_8.encode(id.key()).equals(records.get(0).key())) {
      throw failure(
          ErrorCode.CORRUPT_MESSAGE,
          "its link leads to another stream at offset %s of %s-%s"
              .formatted(page.offset(), streams.journal().topic(), partition()));
    }
    return records;
  }

  /**
   * Runs an operation on the stream's current head. If compaction or another writer interferes, it
   * reads the head again and retries a few times.
   */
  <T> CompletionStage<T> fromHead(Function<StreamHead, CompletionStage<T>> operation) {
    return fromHead(head(), operation);
  }

  <T> CompletionStage<T> fromHead(
      CompletionStage<StreamHead> head, Function<StreamHead, CompletionStage<T>> operation) {
    CompletionStage<T> result = head.thenCompose(operation);
    for (int i = 1; i < ATTEMPTS; i++) {
      result =
          result.exceptionallyCompose(
              failure ->
                  isOvertaken(failure)
                      ? head().thenCompose(operation)
                      : CompletableFuture.failedFuture(failure));
    }
    return result;
  }

  static boolean isOvertaken(Throwable failure) {
    return FailureCauses.cause(failure) instanceof JournalException cause
        && (cause.error() == ErrorCode.OFFSET_OUT_OF_RANGE
            || cause.error() == ErrorCode.CONCURRENT_MODIFICATION);
  }

  /** Returns the maximum total size of the values in one append. */
  int room() {
    return streams.maxBytes() - 2 * JournalCommand.RECORD_BYTES - id.key().getBytes(UTF_8).length;
  }

  JournalException failure(ErrorCode error, String reason) {
    return new JournalException(error, "Entity %s: %s".formatted(id.persistenceId(), reason));
  }

  private JournalException refusal(long number, StreamHead head, String writer) {
    String reason =
        head.number() >= number
            ? "%s has written up to %s. The entity runs twice, or a write has arrived late"
                .formatted(writer, head.number())
            : "its highest sequence number is %s. It was purged, or an earlier write has failed"
                .formatted(head.number());
    return failure(
        ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER,
        "the journal refuses sequence number %s from node %s, because %s. Nothing was written; the entity must recover again"
            .formatted(number, streams.node(), reason));
  }

  private CompletionStage<String> writerOf(StreamHead head) {
    String[] writer = {"another writer"};
    return walk(
            new StreamWalk(head.offset(), 0, head.number(), 0, Integer.MAX_VALUE),
            record -> {
              JournalRecord value = JournalRecord.decode(record.value());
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

  private <T> CompletionStage<T> withEntityInErrors(CompletionStage<T> call) {
    return call.exceptionally(
        thrown -> {
          Throwable cause = FailureCauses.cause(thrown);
          throw new JournalException(
              cause instanceof TidemarkException known
                  ? known.error()
                  : ErrorCode.UNKNOWN_SERVER_ERROR,
              "Entity %s: %s".formatted(id.persistenceId(), cause.getMessage()),
              cause);
        });
  }
}
