package io.tidemark.internal.entityjournal.store;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.tidemark.common.ErrorCode;
import io.tidemark.common.JournalException;
import io.tidemark.internal.entityjournal.JournalCommand;
import io.tidemark.internal.entityjournal.JournalPartitions;
import io.tidemark.internal.entityjournal.ScannedRecord;
import io.tidemark.internal.entityjournal.StreamId;
import io.tidemark.internal.format.FieldReader;
import io.tidemark.internal.format.FieldWriter;
import io.tidemark.internal.record.Record;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletionStage;

/**
 * Lets an operator skip an event that an outbox keeps failing to process.
 *
 * <p>The event on which the outbox last failed and the operator's decisions are stored in the
 * event's journal partition, so they survive a failover. In each partition, only the event that
 * failed most recently can be skipped. The records identify the event by hash and offset, so that
 * no persistence ID remains here after its entity is erased.
 *
 * @param reader the kind and name of the outbox, such as {@code outbox/orders}
 */
public record SkippedEventStore(JournalPartitions partitions, String reader) {
  /** Records the event on which the reader has failed, replacing the partition's previous one. */
  public CompletionStage<?> recordFailure(ScannedRecord write, long sequenceNr) {
    FieldWriter value =
        new FieldWriter().writeString(hashOf(write.id(), sequenceNr)).writeVarlong(write.offset());
    return put(partitionOf(write.id()), failureKey(), value.toBuffer());
  }

  /** Returns whether an operator has marked this event of an atomic write as skipped. */
  public CompletionStage<Boolean> isSkipped(ScannedRecord write, long sequenceNr) {
    return partitions
        .readHead(partitionOf(write.id()), skipKey(write.offset(), sequenceNr))
        .thenApply(head -> head.offset() >= 0);
  }

  /**
   * Marks an event as skipped. Fails with INVALID_REQUEST unless it is the event on which the
   * reader last failed in that partition.
   */
  public CompletionStage<?> skip(String persistenceId, long sequenceNr) {
    StreamId id = StreamId.Kind.EVENTS.of(persistenceId);
    return partitions
        .readHead(partitionOf(id), failureKey())
        .thenCompose(
            head ->
                new EntityStream(partitions, id)
                    .readPage(EntityStream.recordByRecord(head, /* minSequenceNr= */ 0)))
        .thenCompose(
            page -> {
              for (Record failure : page.records()) {
                FieldReader in = new FieldReader(failure.requireValue());
                if (in.readString().equals(hashOf(id, sequenceNr))) {
                  return put(
                      partitionOf(id),
                      skipKey(in.readVarlong(), sequenceNr),
                      ByteBuffer.allocate(0));
                }
              }
              throw new JournalException(
                  ErrorCode.INVALID_REQUEST,
                  "%s does not fail at event %s of %s, so nothing was skipped. bin/tidemark status names the failing events"
                      .formatted(reader, sequenceNr, persistenceId));
            });
  }

  /** Stores a value under a key of the journal partition, replacing any earlier value. */
  private CompletionStage<JournalCommand.Result> put(int partition, String key, ByteBuffer value) {
    long any = JournalCommand.ANY;
    var entry = new JournalCommand.Entry(0, JournalCommand.Entry.KEEP_NONE, value);
    return partitions.runCommand(
        partition, new JournalCommand.Append(key, any, any, any, List.of(entry)));
  }

  private int partitionOf(StreamId id) {
    return partitions.journal().partitionOf(id);
  }

  private String failureKey() {
    return "failures/" + reader;
  }

  private String skipKey(long offset, long sequenceNr) {
    return "skips/" + reader + "/" + offset + "/" + sequenceNr;
  }

  private static String hashOf(StreamId id, long sequenceNr) {
    return UUID.nameUUIDFromBytes((sequenceNr + id.key()).getBytes(UTF_8)).toString();
  }
}
