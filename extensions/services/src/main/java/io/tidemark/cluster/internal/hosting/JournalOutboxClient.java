package io.tidemark.cluster.internal.hosting;

import io.tidemark.internal.entityjournal.JournalPartitions;
import io.tidemark.internal.entityjournal.StreamId;
import io.tidemark.internal.readers.ReaderRequest;
import io.tidemark.internal.readers.Registration;
import java.util.Optional;
import java.util.concurrent.CompletionStage;

/** Reaches the registrations of an outbox in the partitions of the journal that it reads. */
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
  public int partitionOf(String persistenceId) {
    return journal.journal().partitionOf(StreamId.Kind.EVENTS.of(persistenceId));
  }

  @Override
  public CompletionStage<Optional<Registration>> updateReader(
      int partition, ReaderRequest request) {
    return journal.updateReader(partition, request);
  }
}
