package io.tidemark.entities.internal.journal;

import akka.Done;
import akka.persistence.state.javadsl.GetObjectResult;
import io.tidemark.internal.dispatch.PerEntitySequencer;
import io.tidemark.internal.entityjournal.JournalRecord.State;
import io.tidemark.internal.entityjournal.store.StateStore;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;

/**
 * Reads, writes and deletes the state of {@code DurableStateBehavior} entities in the replicated
 * journal, on behalf of Tidemark's durable state store plugin.
 *
 * <p>It converts the states to bytes and back, and runs each entity's operations in the order of
 * their arrival, so that the recovery of a restarted entity cannot overtake its last write.
 */
public final class DurableStateOperations {
  private final PerEntitySequencer sequencer = new PerEntitySequencer();
  private final JournalStores stores;
  private final PayloadSerialization payloads;

  public DurableStateOperations(JournalStores stores) {
    this.stores = stores;
    this.payloads = new PayloadSerialization(stores.system());
  }

  /** Reads the state for an entity's recovery, after the entity's earlier writes have finished. */
  public CompletionStage<GetObjectResult<Object>> get(String persistenceId) {
    return stores
        .applicationPool()
        .deliver(
            stores.callAsyncInOrder(
                sequencer,
                persistenceId,
                started ->
                    started
                        .states()
                        .recover(persistenceId)
                        .thenComposeAsync(
                            state -> deserialize(persistenceId, state),
                            stores.serializationExecutor())));
  }

  private CompletionStage<GetObjectResult<Object>> deserialize(
      String persistenceId, Optional<State> state) {
    return state
        .flatMap(State::value)
        .map(it -> payloads.deserializeAsync(persistenceId, it))
        .orElseGet(() -> CompletableFuture.completedFuture(null))
        .thenApply(
            value ->
                new GetObjectResult<>(
                    Optional.ofNullable(value), state.map(State::revision).orElse(0L)));
  }

  public CompletionStage<Done> put(String persistenceId, long revision, Object value, String tag) {
    long nowMs = System.currentTimeMillis();
    return stores
        .applicationPool()
        .deliver(
            changeInOrder(
                persistenceId,
                states ->
                    payloads
                        .serializeAsync(persistenceId, value)
                        .thenCompose(
                            bytes -> states.put(persistenceId, revision, nowMs, tag, bytes))));
  }

  public CompletionStage<Done> delete(String persistenceId, long revision) {
    return stores
        .applicationPool()
        .deliver(
            changeInOrder(
                persistenceId,
                it -> it.delete(persistenceId, revision, System.currentTimeMillis())));
  }

  /** Runs a write or a deletion after the entity's earlier operations have finished. */
  private CompletionStage<Done> changeInOrder(
      String persistenceId, Function<StateStore, CompletionStage<Void>> change) {
    return stores.callAsyncInOrder(
        sequencer,
        persistenceId,
        started -> change.apply(started.states()).thenApply(done -> Done.getInstance()));
  }
}
