package io.tidemark.entities.internal.journal;

import akka.Done;
import akka.persistence.state.javadsl.GetObjectResult;
import io.tidemark.cluster.internal.journal.JournalRecord.State;
import io.tidemark.cluster.internal.journal.store.StateStore;
import io.tidemark.internal.dispatch.PerEntitySequencer;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;

/** Recovers and changes durable states, in the order of each entity's calls. */
public final class DurableStateOperations {
  private final PerEntitySequencer order = new PerEntitySequencer();
  private final JournalStores stores;
  private final PayloadSerialization payloads;

  public DurableStateOperations(JournalStores stores) {
    this.stores = stores;
    this.payloads = new PayloadSerialization(stores.system());
  }

  public CompletionStage<GetObjectResult<Object>> get(String id) {
    return stores
        .pool()
        .deliver(
            stores.call(
                order,
                id,
                it ->
                    it.states()
                        .recover(id)
                        .thenComposeAsync(state -> read(id, state), stores.serializers())));
  }

  /** Unlike {@link #get}, it does not wait for changes in flight. */
  public CompletionStage<GetObjectResult<Object>> peek(String id) {
    return stores
        .call(it -> it.states().get(id))
        .thenComposeAsync(state -> read(id, state), stores.serializers());
  }

  private CompletionStage<GetObjectResult<Object>> read(String id, Optional<State> state) {
    return state
        .flatMap(State::value)
        .map(it -> payloads.readAsync(id, it))
        .orElseGet(() -> CompletableFuture.completedFuture(null))
        .thenApply(
            it ->
                new GetObjectResult<>(
                    Optional.ofNullable(it), state.map(State::revision).orElse(0L)));
  }

  public CompletionStage<Done> put(String id, long revision, Object value, String tag) {
    long now = System.currentTimeMillis();
    return stores
        .pool()
        .deliver(
            done(
                id,
                it ->
                    payloads
                        .writeAsync(id, value)
                        .thenCompose(bytes -> it.put(id, revision, now, tag, bytes))));
  }

  public CompletionStage<Done> delete(String id, long revision) {
    return stores
        .pool()
        .deliver(done(id, it -> it.delete(id, revision, System.currentTimeMillis())));
  }

  private CompletionStage<Done> done(
      String id, Function<StateStore, CompletionStage<Void>> change) {
    return stores.call(
        order, id, it -> change.apply(it.states()).thenApply(done -> Done.getInstance()));
  }
}
