package io.tidemark.entities.journal;

import io.tidemark.client.ConsumerRecord;
import io.tidemark.cluster.journal.JournalRecord;
import io.tidemark.cluster.journal.StoredEvent;
import io.tidemark.cluster.journal.StreamId;
import io.tidemark.stream.StreamLink;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;

/** A record of the journal's topic, as a scan finds it. */
public record LogEntry(ConsumerRecord<ByteBuffer, ByteBuffer> record, StreamId id) {
  /** Its {@link #id} is null if the record belongs to no entity. */
  public static LogEntry of(ConsumerRecord<ByteBuffer, ByteBuffer> record) {
    return new LogEntry(record, StreamId.parse(record.key()));
  }

  public boolean is(StreamId.Kind kind) {
    return id != null && id.kind() == kind;
  }

  public boolean isPurge() {
    return record.value() == null;
  }

  /** The highest number of its stream; 0 for a purge. */
  public long number() {
    return isPurge() ? 0 : StreamLink.in(record.headers()).number();
  }

  public List<StoredEvent> events() {
    return is(StreamId.Kind.EVENTS) && value() instanceof JournalRecord.Events write
        ? write.events()
        : List.of();
  }

  public Optional<JournalRecord.State> state() {
    return is(StreamId.Kind.STATE) && value() instanceof JournalRecord.State state
        ? Optional.of(state)
        : Optional.empty();
  }

  private JournalRecord value() {
    return isPurge() ? null : JournalRecord.decode(record.value());
  }
}
