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
 * Keeps the latest value of each key of a topic in memory. A record with a null value deletes its
 * key. Records without a key, and the records of open or aborted transactions, are ignored. This
 * class is thread-safe.
 *
 * <pre>{@code
 * Table<String, String> prices = Table.of(settings, "prices");
 * CompletionStage<Optional<String>> price =
 *     prices.caughtUp().thenApply(done -> prices.get("tea"));
 * }</pre>
 *
 * <p>Reads throw an {@link IllegalStateException} until the table has first {@linkplain #caughtUp
 * caught up}. It then follows the topic through outages of any length. It reloads the topic if the
 * topic was recreated or truncated, or if compaction removed a tombstone that the table had not
 * read. The previous values stay visible during a reload.
 *
 * <p>If a key's latest value cannot be deserialized, {@link #get} throws for that key, and {@link
 * #snapshot} and {@link #changes} fail, until the key is written again or deleted. A key that
 * cannot be deserialized fails only the latter two. If {@link ConsumerSettings#withBadRecords} is
 * {@code SKIP} or {@code DEAD_LETTER}, the table instead skips what it cannot deserialize, without
 * writing a dead letter: a record with an unreadable key is ignored, while an unreadable value
 * removes its key from the table.
 *
 * <p>A key fails in the same way if its tombstone misses an earlier record, because their keys are
 * equal but have different bytes. That value would return when the tombstone expires. With {@code
 * SKIP} or {@code DEAD_LETTER}, the table logs a warning and deletes the key.
 *
 * <p>The whole table fails if it is not authorized to read the topic, or if the topic does not
 * exist within 30 seconds of the start. After a failure or {@link #stop}, reads fail with an {@link
 * IllegalStateException}, whose cause is the failure, if any.
 *
 * @param <K> the type of the keys, which must implement {@code equals} and {@code hashCode} and
 *     therefore cannot be an array
 * @param <V> the type of the values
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
            .spawnOnApplicationDispatcher(
                ActorFailurePolicy.OWNER_DECIDES.supervise(
                    TableActor.create(settings, topic, view)));
    actor.whenComplete(
        (started, failure) -> {
          if (failure != null) {
            view.close(failure);
            view.actorStopped.complete(Done.getInstance());
          }
        });
  }

  /**
   * Starts to read all partitions of the topic, and returns at once.
   *
   * @param settings the table uses their deserializers, rack, sizes and policy for bad records. It
   *     has no group, and commits no offsets
   */
  public static <K, V> Table<K, V> of(ConsumerSettings<K, V> settings, String topic) {
    return new Table<>(
        Objects.requireNonNull(settings, "settings"), Objects.requireNonNull(topic, "topic"));
  }

  /**
   * Completes when the table has all records that were committed before this call, up to each
   * partition's first open transaction. It requests the end offsets from the partitions' leaders,
   * and therefore waits while a partition has no leader. At most 10,000 calls can wait; further
   * ones fail.
   */
  public CompletionStage<Done> caughtUp() {
    CompletableFuture<Done> done = new CompletableFuture<>();
    long sequenceNumber = view.addCatchUpWaiter(done);
    actor.thenAccept(it -> it.tell(new TableActor.CatchUp(sequenceNumber)));
    return pool.deliver(done.copy());
  }

  /**
   * Returns the key's current value, or empty if it has none. This method never blocks.
   *
   * @throws IllegalStateException if the table has not loaded yet, has ended, or cannot deserialize
   *     the key's latest value
   */
  public Optional<V> get(K key) {
    return view.get(Objects.requireNonNull(key, "key"));
  }

  /**
   * Returns an unmodifiable copy of all keys and values.
   *
   * @throws IllegalStateException if the table has not loaded yet, has ended, or cannot deserialize
   *     the latest record of any key
   */
  public Map<K, V> snapshot() {
    return view.snapshot();
  }

  /**
   * Returns a source that emits the current value of each key, followed by each change. A slow
   * stream skips to a key's latest value, so it never holds the table back and buffers each key at
   * most once. The source emits nothing until the table has loaded, and completes when the table is
   * stopped. It fails if the table fails, or when it reaches a key whose latest record cannot be
   * deserialized.
   */
  public Source<TableChange<K, V>, NotUsed> changes() {
    return Source.unfoldResourceAsync(
            () -> CompletableFuture.completedFuture(view.subscribe()),
            view::nextChanges,
            subscriber -> CompletableFuture.completedFuture(view.unsubscribe(subscriber)))
        .<TableChange<K, V>>mapConcat(changes -> changes)
        // A resuming supervision strategy would poll a failed table endlessly.
        .addAttributes(ActorAttributes.withSupervisionStrategy(Supervision.getStoppingDecider()));
  }

  /**
   * Like {@link #stop}, but does not wait. This allows a table to be used in try-with-resources.
   */
  @Override
  public void close() {
    view.close(null);
    actor.thenAccept(it -> it.tell(new TableActor.Close()));
  }

  /**
   * Stops reading, releases the values and completes the streams of changes. The stage completes
   * once the table no longer calls its deserializers. Calling this method again has no further
   * effect.
   */
  public CompletionStage<Done> stop() {
    close();
    return pool.deliver(view.actorStopped.copy());
  }
}
