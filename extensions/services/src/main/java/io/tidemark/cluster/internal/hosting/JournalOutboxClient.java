package io.tidemark.cluster.internal.hosting;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.tidemark.internal.entityjournal.JournalCommand;
import io.tidemark.internal.entityjournal.JournalPartitions;
import io.tidemark.internal.entityjournal.StreamId;
import io.tidemark.internal.entityjournal.store.EntityStream;
import io.tidemark.internal.format.FieldReader;
import io.tidemark.internal.format.FieldWriter;
import io.tidemark.internal.readers.Registration;
import io.tidemark.internal.record.Record;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * Stores an outbox's status and failures in the partitions of the journal that it reads.
 *
 * <p>The event on which the outbox last failed and the operator's decisions to skip events are
 * stored in the event's partition, so they survive a failover. In each partition, only the event
 * that failed most recently can be skipped. The records identify the event by hash and offset, so
 * that no persistence ID remains here after its entity is erased.
 */
public record JournalOutboxClient(JournalPartitions journal, String outboxName)
    implements OutboxPartitions {
  @Override
  public String uniqueName() {
    return journal.journal().outboxName(outboxName);
  }

  @Override
  public String topic() {
    return journal.journal().topic();
  }

  @Override
  public int partitionCount() {
    return journal.journal().partitions();
  }

  @Override
  public CompletionStage<Boolean> setStatus(int partition, Registration.Status status) {
    return journal
        .runCommand(partition, new JournalCommand.SetReaderStatus(reader(), status))
        .thenApply(JournalCommand.Result::accepted);
  }

  @Override
  public CompletionStage<Boolean> reportFailure(
      String persistenceId, long sequenceNr, long offset) {
    StreamId id = StreamId.Kind.EVENTS.of(persistenceId);
    var failure = new FieldWriter().writeString(hashOf(id, sequenceNr)).writeVarlong(offset);
    return findFailedOffset(id, sequenceNr)
        .thenCompose(
            stored ->
                stored == offset
                    ? journal
                        .readHead(partitionOf(id), skipKey(offset, sequenceNr))
                        .thenApply(head -> head.offset() >= 0)
                    : put(id, failureKey(), failure.toBuffer()).thenApply(done -> false));
  }

  @Override
  public CompletionStage<Boolean> skipEvent(String persistenceId, long sequenceNr) {
    StreamId id = StreamId.Kind.EVENTS.of(persistenceId);
    return findFailedOffset(id, sequenceNr)
        .thenCompose(
            offset ->
                offset < 0
                    ? CompletableFuture.completedFuture(false)
                    : put(id, skipKey(offset, sequenceNr), ByteBuffer.allocate(0))
                        .thenApply(done -> true));
  }

  /** Returns the event's offset if it is the partition's last failing event, and otherwise −1. */
  private CompletionStage<Long> findFailedOffset(StreamId id, long sequenceNr) {
    return journal
        .readHead(partitionOf(id), failureKey())
        .thenCompose(
            head ->
                new EntityStream(journal, id, JournalCommand.ANY)
                    .readPage(EntityStream.recordByRecord(head, /* minSequenceNr= */ 0)))
        .thenApply(
            page -> {
              for (Record failure : page.records()) {
                FieldReader in = new FieldReader(failure.requireValue());
                if (in.readString().equals(hashOf(id, sequenceNr))) {
                  return in.readVarlong();
                }
              }
              return -1L;
            });
  }

  /** Stores a value under a key of the entity's partition, replacing any earlier value. */
  private CompletionStage<JournalCommand.Result> put(StreamId id, String key, ByteBuffer value) {
    long any = JournalCommand.ANY;
    var entry = new JournalCommand.Entry(0, JournalCommand.Entry.KEEP_NONE, value);
    return journal.runCommand(
        partitionOf(id), new JournalCommand.Append(key, any, any, any, List.of(entry)));
  }

  private int partitionOf(StreamId id) {
    return journal.journal().partitionOf(id);
  }

  private String failureKey() {
    return "failures/" + reader();
  }

  private String skipKey(long offset, long sequenceNr) {
    return "skips/" + reader() + "/" + offset + "/" + sequenceNr;
  }

  private static String hashOf(StreamId id, long sequenceNr) {
    return UUID.nameUUIDFromBytes((sequenceNr + id.key()).getBytes(UTF_8)).toString();
  }
}
