package io.tidemark.internal.entityjournal;

import io.tidemark.internal.entityjournal.JournalCommand.Append;
import io.tidemark.internal.format.StreamWalk;
import io.tidemark.internal.protocol.OperationKind;
import io.tidemark.internal.protocol.replica.ReadStreamResponse;
import io.tidemark.internal.stream.StreamHead;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;

/**
 * Wraps the target journal of a journal migration, so that the migration can write while entities
 * cannot.
 *
 * <p>While a migration copies a whole Akka Persistence journal into the replicated journal, it has
 * the partition leaders reject entities' recoveries and ordinary appends, because entities would
 * otherwise recover from a partly copied history. This wrapper marks each append so that the leader
 * accepts it anyway, even if the entity was purged (erased) earlier.
 */
public record MigrationJournalPartitions(JournalPartitions delegate) implements JournalPartitions {
  /**
   * The name of the record that marks a partition as closed. While it exists, the partition accepts
   * no recovery, and only a migration's appends.
   */
  public static final String CLOSED_LIMIT_NAME = "migration";

  /** Closes a partition to entities' recoveries and appends, or reopens it. */
  public CompletionStage<JournalCommand.Result> setClosed(int partition, boolean isClosed) {
    return runCommand(partition, new JournalCommand.SetClosed(isClosed));
  }

  @Override
  public CompletionStage<JournalCommand.Result> runCommand(int partition, JournalCommand command) {
    return delegate.runCommand(
        partition,
        command instanceof Append append
            ? Append.unfenced(append.key(), append.number(), append.offset(), append.entries())
            : command);
  }

  @Override
  public JournalTopic journal() {
    return delegate.journal();
  }

  @Override
  public CompletionStage<Optional<EntityHeads>> readEntityHeads(
      int partition, String persistenceId) {
    return delegate.readEntityHeads(partition, persistenceId);
  }

  @Override
  public CompletionStage<StreamHead> readHead(int partition, String key) {
    return delegate.readHead(partition, key);
  }

  @Override
  public CompletionStage<ScanPage> scan(OperationKind kind, int partition, ScanRequest request) {
    return delegate.scan(kind, partition, request);
  }

  @Override
  public CompletionStage<ReadStreamResponse> readStream(int partition, StreamWalk walk) {
    return delegate.readStream(partition, walk);
  }

  @Override
  public <T> CompletionStage<T> withReservedMemory(long bytes, Supplier<CompletionStage<T>> load) {
    return delegate.withReservedMemory(bytes, load);
  }

  @Override
  public int maxBytes() {
    return delegate.maxBytes();
  }

  @Override
  public int brokerId() {
    return delegate.brokerId();
  }
}
