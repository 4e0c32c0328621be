package io.tidemark.client;

import akka.Done;
import akka.NotUsed;
import akka.actor.typed.ActorRef;
import akka.stream.ActorAttributes;
import akka.stream.Supervision;
import akka.stream.javadsl.Source;
import io.tidemark.internal.dispatch.ElasticThreadPool;
import io.tidemark.internal.supervision.ActorFailurePolicy;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * The last value of each key of a topic, in this process's memory. A record with a null value
 * deletes its key. The table shows only committed transactions, and ignores records without a key.
 * Thread-safe.
 *
 * <p>The table is empty until it has {@linkplain #caughtUp caught up} for the first time. Then it
 * follows the topic, through outages of any length. It loads the topic again if the topic was
 * created again, was truncated, or has lost a tombstone that the table had not read. Meanwhile it
 * shows its last values.
 *
 * <p>The table fails when it may not read the topic, when the topic does not exist within 30 s of
 * the start, and at a record that cannot be deserialized. With another choice of {@link
 * ConsumerSettings#withBadRecords}, it logs such a record and deletes its key. After a failure or
 * {@link #close}, all methods report an {@link IllegalStateException}, with the failure as its
 * cause.
 *
 * @param <K> type of the keys; it needs {@code equals} and {@code hashCode}, so it is no array
 */
public final class Table<K, V> implements AutoCloseable {
  private final TableView<K, V> view;
  private final ElasticThreadPool pool;
  private final CompletionStage<ActorRef<TableActor.Command>> actor;

  private Table(ConsumerSettings<K, V> settings, String topic) {
    this.view = new TableView<>(topic);
    this.pool = settings.client().pool();
    this.actor =
        settings
            .client()
            .spawnInPool(
                ActorFailurePolicy.OWNER_DECIDES.supervise(
                    TableActor.create(settings, topic, view)));
    actor.whenComplete(
        (started, failure) -> {
          if (failure != null) {
            view.end(failure);
            view.actorStopped.complete(Done.getInstance());
          }
        });
  }

  /**
   * Starts to read all partitions of the topic, and returns at once.
   *
   * @param settings the table uses their deserializers, rack, sizes and choice for bad records. It
   *     has no group, and commits no offsets
   */
  public static <K, V> Table<K, V> of(ConsumerSettings<K, V> settings, String topic) {
    return new Table<>(
        Objects.requireNonNull(settings, "settings"), Objects.requireNonNull(topic, "topic"));
  }

  /**
   * Completes when the table has all records that were committed before this call, up to each
   * partition's first open transaction. It asks the partitions' leaders, and waits while one is
   * missing. At most 10,000 calls can wait; further ones fail.
   */
  public CompletionStage<Done> caughtUp() {
    CompletableFuture<Done> done = new CompletableFuture<>();
    long call = view.awaitCatchUp(done);
    actor.thenAccept(it -> it.tell(new TableActor.CatchUp(call)));
    return pool.deliver(done.copy());
  }

  /** The key's value; empty when it has none. Never blocks. */
  public Optional<V> get(K key) {
    return view.get(Objects.requireNonNull(key, "key"));
  }

  /** An unmodifiable copy of all keys and values. */
  public Map<K, V> snapshot() {
    return view.snapshot();
  }

  /**
   * Emits the current value of each key, and then each change. A stream that is slower than the
   * topic skips to a key's latest value. So it never holds the table back, and buffers each key at
   * most once. The source completes when the table is closed, and fails with the table.
   */
  public Source<TableChange<K, V>, NotUsed> changes() {
    return Source.unfoldResourceAsync(
            () -> CompletableFuture.completedFuture(view.subscribe()),
            view::nextChanges,
            subscriber -> CompletableFuture.completedFuture(view.unsubscribe(subscriber)))
        .<TableChange<K, V>>mapConcat(changes -> changes)
        // Resuming would ask a failed table again and again.
        .addAttributes(ActorAttributes.withSupervisionStrategy(Supervision.getStoppingDecider()));
  }

  /** Stops reading, and frees the memory. */
  @Override
  public void close() {
    view.end(null);
    actor.thenAccept(it -> it.tell(new TableActor.Close()));
  }

  public CompletionStage<Done> stop() {
    close();
    return pool.deliver(view.actorStopped.copy());
  }
}
