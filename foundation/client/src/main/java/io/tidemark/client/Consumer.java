package io.tidemark.client;

import static java.util.Objects.requireNonNull;

import akka.Done;
import akka.NotUsed;
import akka.actor.typed.ActorRef;
import akka.japi.Pair;
import akka.stream.BoundedSourceQueue;
import akka.stream.RestartSettings;
import akka.stream.javadsl.Source;
import akka.stream.javadsl.SourceWithContext;
import io.tidemark.client.ConsumerSetup.CommitMode;
import io.tidemark.client.internal.LoggerNames;
import io.tidemark.client.internal.consumer.ConsumerRestarts;
import io.tidemark.internal.dispatch.ElasticThreadPool;
import io.tidemark.internal.dispatch.ForeignStages;
import io.tidemark.internal.supervision.ActorFailurePolicy;
import io.tidemark.internal.text.EscapingLogger;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import org.slf4j.Logger;

/**
 * Provides sources that read topics, either alone or as a member of a consumer group. The API
 * follows Alpakka Kafka.
 *
 * <pre>{@code
 * var settings = ConsumerSettings.create(client, Deserializer.string(), Deserializer.string())
 *     .withGroupId("billing");
 * var control = Consumer.committableSource(settings, Subscriptions.topics("orders"))
 *     .mapAsync(1, message ->
 *         bill(message.record()).thenApply(done -> message.committableOffset()))
 *     .toMat(Committer.sink(CommitterSettings.create(client)), Consumer::createDrainingControl)
 *     .run(system);
 * }</pre>
 *
 * <p>The sources follow leader changes automatically, and respect backpressure by fetching only a
 * little ahead of the stream. If a topic does not exist, the stream fails after 30 seconds.
 *
 * <p>A record that cannot be deserialized fails the stream with a {@link
 * io.tidemark.serialization.SerializationException}, unless the supervision strategy resumes. See
 * {@link ConsumerSettings#withBadRecords} for alternatives.
 */
public final class Consumer {
  /**
   * The maximum number of partitions that one consumer reads, which is more than a cluster can
   * have.
   */
  static final int MAX_PARTITIONS = 16_384;

  private static final Logger LOG = EscapingLogger.of(LoggerNames.CONSUMER);

  private Consumer() {}

  /**
   * Stops a running consumer. As in Alpakka Kafka, {@link #stop} only ends the flow of records,
   * whereas {@link #shutdown} ends the consumer. Both may be called repeatedly.
   *
   * <p>Coordinated shutdown and {@link TidemarkClient#stop} also shut down consumers that use a
   * group, and give them at most 2 seconds to commit.
   */
  public interface Control {

    /** Completes the source. Offsets of emitted records can still be committed. */
    CompletionStage<Done> stop();

    /**
     * Completes the source and waits until all emitted records are committed, or until the drain
     * timeout. Then the consumer leaves the group.
     */
    CompletionStage<Done> shutdown();

    /** Completes when the consumer has stopped for any reason. */
    CompletionStage<Done> isShutdown();

    /**
     * Stops the source, waits until the stream has processed and committed all records, and shuts
     * the consumer down.
     */
    default <T> CompletionStage<T> drainAndShutdown(CompletionStage<T> streamCompletion) {
      return stop()
          .thenCompose(stopped -> streamCompletion)
          .handle((result, failure) -> shutdown().thenCompose(done -> streamCompletion))
          .thenCompose(result -> result);
    }
  }

  /**
   * Combines a consumer's control with the completion of its stream, for a graceful shutdown.
   *
   * @param control the materialized value of the consumer's source
   * @param streamCompletion the materialized value of the stream's sink
   */
  public record DrainingControl<T>(Control control, CompletionStage<T> streamCompletion) {

    /**
     * Stops the source, waits until the stream has processed and committed all records, and shuts
     * the consumer down.
     */
    public CompletionStage<T> drainAndShutdown() {
      return control.drainAndShutdown(streamCompletion);
    }

    /**
     * Like {@link #drainAndShutdown()}, but completes the stage on the executor, as in Alpakka
     * Kafka.
     */
    public CompletionStage<T> drainAndShutdown(Executor executor) {
      return drainAndShutdown().whenCompleteAsync((_, _) -> {}, executor);
    }
  }

  /**
   * Combines the materialized values of a source and a sink, as in {@code toMat(sink,
   * Consumer::createDrainingControl)}.
   */
  public static <T> DrainingControl<T> createDrainingControl(
      Control control, CompletionStage<T> streamCompletion) {
    return new DrainingControl<>(control, ForeignStages.detach(streamCompletion));
  }

  /**
   * Returns a source of records that does not commit its progress, for applications that store
   * offsets themselves or need none. A member of a group always starts at the group's committed
   * offset.
   *
   * @throws IllegalArgumentException if the subscription is to topics and the settings have no
   *     group ID
   */
  public static <K, V> Source<ConsumerRecord<K, V>, Control> plainSource(
      ConsumerSettings<K, V> settings, Subscription subscription) {
    return partitionFeeds(settings, subscription, CommitMode.NONE)
        .flatMapMerge(MAX_PARTITIONS, PartitionFeed::source)
        .via(new DeserializeStage<>(settings, (fetched, record) -> record));
  }

  /**
   * Returns a source that reads all partitions of a topic from a position, and completes at the
   * ends that the partitions had when the stream started. It uses no group. With the default
   * isolation level, a partition ends before its first open transaction.
   *
   * <p>The stream fails if the topic does not exist, or if an end cannot be looked up within {@code
   * tidemark.client.api-timeout}. Whatever {@code offset-reset} says, it also fails if records are
   * deleted before it has read them.
   */
  public static <K, V> Source<ConsumerRecord<K, V>, NotUsed> replaySource(
      ConsumerSettings<K, V> settings, String topic, StartPosition start) {
    return new TopicReplay<>(settings, MAX_PARTITIONS)
        .upToEnd(requireNonNull(topic, "topic"), requireNonNull(start, "start"));
  }

  /**
   * Like {@link #replaySource(ConsumerSettings, String, StartPosition)}, for the given partitions,
   * each from its own position.
   */
  public static <K, V> Source<ConsumerRecord<K, V>, NotUsed> replaySource(
      ConsumerSettings<K, V> settings, Map<TopicPartition, ? extends StartPosition> starts) {
    return new TopicReplay<>(settings, MAX_PARTITIONS).upToEnd(Map.copyOf(starts));
  }

  /**
   * Like {@link #replaySource(ConsumerSettings, String, StartPosition)}, but continues with new
   * records and never completes. Partitions that are added later are read from their first record.
   */
  public static <K, V> Source<ConsumerRecord<K, V>, NotUsed> followingSource(
      ConsumerSettings<K, V> settings, String topic, StartPosition start) {
    return new TopicReplay<>(settings, MAX_PARTITIONS)
        .following(requireNonNull(topic, "topic"), requireNonNull(start, "start"));
  }

  /**
   * Returns a source of records with offsets to commit after processing. Delivery is at-least-once,
   * even when partitions move between members or nodes fail.
   *
   * @throws IllegalArgumentException if the settings have no group ID
   */
  public static <K, V> Source<CommittableMessage<K, V>, Control> committableSource(
      ConsumerSettings<K, V> settings, Subscription subscription) {
    return partitionFeeds(settings, subscription, CommitMode.BY_APPLICATION)
        .flatMapMerge(MAX_PARTITIONS, PartitionFeed::source)
        .via(committableStage(settings));
  }

  /**
   * Like {@link #committableSource}, but carries each record's offset as the context, so that the
   * stream's operators see only the record.
   *
   * @throws IllegalArgumentException if the settings have no group ID
   */
  public static <K, V>
      SourceWithContext<ConsumerRecord<K, V>, CommittableOffset, Control> sourceWithOffsetContext(
          ConsumerSettings<K, V> settings, Subscription subscription) {
    return committableSource(settings, subscription)
        .asSourceWithContext(CommittableMessage::committableOffset)
        .map(CommittableMessage::record);
  }

  /**
   * Emits a separate source for each partition that is assigned to this consumer. Such a source
   * completes when its partition moves to another member. Run every emitted source, because no
   * other member reads that partition. Running a source again resumes after the last commit.
   *
   * @throws IllegalArgumentException if the settings have no group ID
   */
  public static <K, V>
      Source<Pair<TopicPartition, Source<CommittableMessage<K, V>, NotUsed>>, Control>
          committablePartitionedSource(ConsumerSettings<K, V> settings, Subscription subscription) {
    return partitionFeeds(settings, subscription, CommitMode.BY_APPLICATION)
        .map(feed -> Pair.create(feed.partition(), partitionSource(settings, feed)));
  }

  /**
   * Returns the source of one partition, and logs its failure. The consumer may not notice that
   * failure, and then keeps a partition that nobody reads.
   */
  private static <K, V> Source<CommittableMessage<K, V>, NotUsed> partitionSource(
      ConsumerSettings<K, V> settings, PartitionFeed feed) {
    return feed.source()
        .via(committableStage(settings))
        .watchTermination(
            (notUsed, end) -> {
              ForeignStages.detach(end)
                  .whenComplete(
                      (done, failure) -> {
                        if (failure != null && !feed.isStopped()) {
                          LOG.warn(
                              "The stream of {} in group {} has failed: {}. The partition waits until its source or its consumer runs again",
                              feed.partition(),
                              settings.validated().groupId(),
                              failure.toString());
                        }
                      });
              return notUsed;
            });
  }

  /**
   * Restarts a consumer's stream after each failure, like Akka's {@code RestartSource}. Use the
   * materialized control to drain the current consumer and to end the restarts.
   *
   * <p>If the stream fails while it drains, this source completes normally. The group then reads
   * the uncommitted records again. This source fails when {@code settings} allow no further
   * restart.
   *
   * @param consumer creates the stream, including its commits. If it throws, this source fails
   */
  public static <T> Source<T, Control> restartOnFailures(
      RestartSettings settings, Supplier<Source<T, Control>> consumer) {
    return ConsumerRestarts.<T, Control>source(settings, consumer, Control::shutdown)
        .mapMaterializedValue(RestartsControl::new);
  }

  private static <K, V> DeserializeStage<K, V, CommittableMessage<K, V>> committableStage(
      ConsumerSettings<K, V> settings) {
    return new DeserializeStage<>(
        settings,
        (fetched, record) ->
            new CommittableMessage<>(
                record,
                fetched
                    .feed()
                    .committableOffsetOf(record, fetched.materialization().gapDetector())));
  }

  /**
   * Returns a source that starts a consumer when it is materialized, and emits a {@link
   * PartitionFeed} for each partition that the consumer is to read.
   *
   * @throws IllegalArgumentException when the subscription needs a group but the settings have none
   */
  static Source<PartitionFeed, Control> partitionFeeds(
      ConsumerSettings<?, ?> settings, Subscription subscription, CommitMode commitMode) {
    boolean hasNoGroup = settings.validated().groupId().isEmpty();
    if (hasNoGroup && ConsumerSetup.usesGroup(subscription, commitMode)) {
      throw new IllegalArgumentException(
          "the consumer has no group id, which commits and subscriptions to topics need; set"
              + " tidemark.consumer.group-id, or call withGroupId");
    }
    return Source.<PartitionFeed>queue(MAX_PARTITIONS)
        .watchTermination(
            (queue, done) ->
                startConsumer(
                    settings, subscription, commitMode, queue, ForeignStages.detach(done)));
  }

  /**
   * Spawns the consumer's actor, and arranges for the actor to be told when the stream ends or the
   * client shuts down.
   */
  private static Control startConsumer(
      ConsumerSettings<?, ?> settings,
      Subscription subscription,
      CommitMode commitMode,
      BoundedSourceQueue<PartitionFeed> queue,
      CompletionStage<Done> streamEnd) {
    CompletableFuture<Done> terminated = new CompletableFuture<>();
    CompletionStage<ActorRef<ConsumerActor.Command>> actor =
        settings
            .client()
            .spawn(
                ActorFailurePolicy.OWNER_DECIDES.supervise(
                    ConsumerActor.create(
                        new ConsumerSetup(settings, subscription, commitMode, queue, terminated))));

    actor.whenComplete(
        (ref, failure) -> {
          if (failure != null) {
            queue.fail(failure);
            terminated.complete(Done.getInstance());
          }
        });
    streamEnd.whenComplete(
        (done, failure) ->
            actor.thenAccept(ref -> ref.tell(new ConsumerActor.StreamEnded(failure))));
    if (ConsumerSetup.usesGroup(subscription, commitMode)) {
      actor.thenAccept(
          ref ->
              settings
                  .client()
                  .shutdownHooks()
                  .addConsumer(() -> ref.tell(new ConsumerActor.ClientStopping()), terminated));
    }
    return new RunningConsumer(actor, terminated, settings.client().pool());
  }

  private record RunningConsumer(
      CompletionStage<ActorRef<ConsumerActor.Command>> actor,
      CompletableFuture<Done> terminated,
      ElasticThreadPool pool)
      implements Control {

    @Override
    public CompletionStage<Done> stop() {
      CompletableFuture<Done> stopped = new CompletableFuture<>();
      terminated.thenAccept(stopped::complete);
      actor.thenAccept(ref -> ref.tell(new ConsumerActor.Stop(stopped)));
      return pool.deliver(stopped);
    }

    @Override
    public CompletionStage<Done> shutdown() {
      actor.thenAccept(ref -> ref.tell(new ConsumerActor.Shutdown()));
      return pool.deliver(terminated);
    }

    @Override
    public CompletionStage<Done> isShutdown() {
      return pool.deliver(terminated);
    }
  }

  private record RestartsControl(CompletionStage<ConsumerRestarts<Control>> restarts)
      implements Control {
    @Override
    public CompletionStage<Done> stop() {
      return restarts.thenCompose(it -> it.stop(Control::stop));
    }

    @Override
    public CompletionStage<Done> shutdown() {
      return restarts.thenCompose(it -> it.stop(Control::shutdown));
    }

    @Override
    public CompletionStage<Done> isShutdown() {
      return restarts.thenCompose(
          it -> it.streamEnded().thenCompose(done -> it.applyToCurrent(Control::isShutdown)));
    }
  }
}
