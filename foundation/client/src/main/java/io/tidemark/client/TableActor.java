package io.tidemark.client;

import akka.Done;
import akka.actor.typed.Behavior;
import akka.actor.typed.PostStop;
import akka.actor.typed.javadsl.AbstractBehavior;
import akka.actor.typed.javadsl.ActorContext;
import akka.actor.typed.javadsl.Behaviors;
import akka.actor.typed.javadsl.Receive;
import io.tidemark.client.PartitionReader.ReadPosition;
import io.tidemark.client.ReaderActor.FetchResult;
import io.tidemark.client.internal.TopicDiscovery;
import io.tidemark.client.internal.core.consumer.TableCore;
import io.tidemark.client.internal.core.consumer.TableEffect;
import io.tidemark.client.internal.core.consumer.TableRows.Row;
import io.tidemark.common.ErrorCode;
import io.tidemark.common.TidemarkException;
import io.tidemark.internal.dispatch.FailureCauses;
import io.tidemark.internal.record.CorruptRecordException;
import io.tidemark.internal.supervision.BackgroundFailures;
import io.tidemark.internal.text.EscapingLogger;
import io.tidemark.internal.text.LogThrottle;
import io.tidemark.internal.wire.BrokerMessage.TopicDescribed;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Keeps a {@code Table}, the in-memory map of each key's latest value in a topic, up to date. This
 * actor performs the reads that {@link TableCore} requests, and publishes the changes to the {@link
 * TableView} that the application reads.
 */
final class TableActor<K, V> extends AbstractBehavior<TableActor.Command> {
  sealed interface Command {}

  /**
   * Requests that the table read all records that are committed now. Such requests are numbered
   * from 1.
   */
  record CatchUp(long sequenceNumber) implements Command {}

  record Close() implements Command {}

  private record Tick() implements Command {}

  private record MetadataReceived(TopicDescribed topic) implements Command {}

  private record LookupFailed(Throwable failure) implements Command {}

  /**
   * The result of a read. It is ignored if the table has since replaced these readers in order to
   * reload.
   */
  private record ReadCompleted(TableReaders<?, ?> readers, ReadResult readResult)
      implements Command {}

  private sealed interface ReadResult {}

  private record StartOffsetFound(int partition, long offset) implements ReadResult {}

  private record Fetched(int partition, ReadPosition from, FetchResult fetchResult)
      implements ReadResult {}

  private record EndOffsetsFound(List<Long> offsets) implements ReadResult {}

  private record ReadFailed(Throwable failure) implements ReadResult {}

  private final LogThrottle lookupLogThrottle = new LogThrottle();
  private final LogThrottle unreadableLogThrottle = new LogThrottle();
  private final ConsumerSettings<K, V> settings;
  private final String topic;
  private final TableView<K, V> view;
  private final TableCore<Object, Object> core = new TableCore<>(this::valueIfMissedByTombstone);
  private TableReaders<K, V> readers;
  private boolean hasFailed;

  private TableActor(
      ActorContext<Command> context,
      ConsumerSettings<K, V> settings,
      String topic,
      TableView<K, V> view) {
    super(context);
    context.setLoggerName(TableActor.class);
    this.settings = settings;
    this.topic = topic;
    this.view = view;
    this.readers = new TableReaders<>(settings, topic, this::logUnreadable);
  }

  static <K, V> Behavior<Command> create(
      ConsumerSettings<K, V> settings, String topic, TableView<K, V> view) {
    return Behaviors.withTimers(
        timers -> {
          timers.startTimerWithFixedDelay(new Tick(), Duration.ZERO, Duration.ofSeconds(1));
          return Behaviors.setup(context -> new TableActor<>(context, settings, topic, view));
        });
  }

  @Override
  public Receive<Command> createReceive() {
    return newReceiveBuilder()
        .onMessage(
            ReadCompleted.class,
            it -> it.readers() == readers ? onReadResult(it.readResult()) : this)
        .onMessage(CatchUp.class, it -> execute(core.catchUp(it.sequenceNumber())))
        .onMessage(Tick.class, tick -> execute(core.handleTick()))
        .onMessage(MetadataReceived.class, this::onMetadataReceived)
        .onMessage(LookupFailed.class, this::onLookupFailed)
        .onMessage(Close.class, close -> Behaviors.stopped())
        .onSignal(PostStop.class, this::onPostStop)
        .build();
  }

  private Behavior<Command> onMetadataReceived(MetadataReceived described) {
    TopicDescribed metadata = described.topic();
    return execute(core.handleMetadata(metadata.topicId(), metadata.partitions().size()));
  }

  private Behavior<Command> onLookupFailed(LookupFailed failed) {
    core.handleMetadataFailure();
    if (isAuthorizationFailure(failed.failure())) {
      return fail(failed.failure());
    }
    EscapingLogger.of(getContext().getLog(), lookupLogThrottle)
        .warn("Table of topic '{}' keeps trying: {}", topic, failed.failure().getMessage());
    return this;
  }

  private Behavior<Command> onReadResult(ReadResult readResult) {
    return switch (readResult) {
      case Fetched fetched -> onFetched(fetched);
      case StartOffsetFound start -> {
        fetch(start.partition(), new ReadPosition(start.offset(), -1));
        yield execute(core.handleStartOffset(start.partition(), start.offset()));
      }
      case EndOffsetsFound ends -> execute(core.handleEndOffsets(ends.offsets()));
      case ReadFailed failed -> onReadFailed(failed.failure());
    };
  }

  private Behavior<Command> onFetched(Fetched fetched) {
    FetchResult fetchResult = fetched.fetchResult();
    ReadPosition next = fetched.from().after(fetchResult.response());
    fetch(fetched.partition(), next);
    try {
      var rows =
          readers.decode(fetched.partition(), fetchResult, fetched.from().offset(), next.offset());
      return execute(core.handleFetch(rows));
    } catch (IllegalStateException e) {
      return fail(e);
    } catch (CorruptRecordException e) {
      return onReadFailed(e);
    }
  }

  /** Fails a key that is not really deleted, unless the application has chosen to skip errors. */
  private @Nullable Object valueIfMissedByTombstone(Row<Object, Object> missed) {
    KeyFailure failure = new KeyFailure.MissedByTombstone(missed.partition(), missed.offset());
    EscapingLogger.of(getContext().getLog(), unreadableLogThrottle)
        .warn("A key is not erased: {}", failure.describe(topic));
    return settings.badRecords() == ConsumerSettings.BadRecords.STOP ? failure : null;
  }

  private void logUnreadable(UnreadableRecord record) {
    var log = EscapingLogger.of(getContext().getLog(), unreadableLogThrottle);
    if (settings.badRecords() == ConsumerSettings.BadRecords.STOP) {
      log.warn("Unless a later record replaces it, {}", record.describe(topic));
    } else {
      log.warn("Skipped a record: {}", record.toException(topic).getMessage());
    }
  }

  private Behavior<Command> onReadFailed(Throwable failure) {
    if (isAuthorizationFailure(failure)) {
      return fail(failure);
    }
    return execute(core.handleReadFailure(String.valueOf(failure.getMessage())));
  }

  private static boolean isAuthorizationFailure(Throwable failure) {
    return failure instanceof TidemarkException exception
        && exception.error() == ErrorCode.TOPIC_AUTHORIZATION_FAILED;
  }

  private Behavior<Command> execute(List<TableEffect<Object, Object>> effects) {
    effects.forEach(this::execute);
    return hasFailed ? Behaviors.stopped() : this;
  }

  private void execute(TableEffect<Object, Object> effect) {
    switch (effect) {
      case TableEffect.Changed<Object, Object> changed -> view.applyChanges(changed.values());
      case TableEffect.Loaded<Object, Object> loaded -> view.replace(loaded.values());
      case TableEffect.CaughtUp<Object, Object> caughtUp ->
          view.completeCatchUps(caughtUp.sequenceNumber());
      case TableEffect.RequestMetadata<?, ?> _ ->
          getContext()
              .pipeToSelf(
                  settings.client().metadata().fetchMetadata(topic), TableActor::toLookupResult);
      case TableEffect.Read<Object, Object> read ->
          pipeReadResult(
              readers.open(read.topicId(), read.partition()),
              offset -> new StartOffsetFound(read.partition(), offset));
      case TableEffect.FindEndOffsets<?, ?> _ ->
          pipeReadResult(readers.fetchEndOffsets(), EndOffsetsFound::new);
      case TableEffect.StopReading<Object, Object> stop -> {
        EscapingLogger.of(getContext().getLog())
            .warn("Table of topic '{}' loads again: {}", topic, stop.reason());
        readers.close();
        readers = new TableReaders<>(settings, topic, this::logUnreadable);
      }
      case TableEffect.NoSuchTopic<?, ?> _ -> {
        ErrorCode error = ErrorCode.UNKNOWN_TOPIC_OR_PARTITION;
        fail(new TopicException(error, topic, TopicDiscovery.NO_SUCH_TOPIC));
      }
    }
  }

  private static Command toLookupResult(TopicDescribed metadata, @Nullable Throwable failure) {
    return failure == null
        ? new MetadataReceived(metadata)
        : new LookupFailed(FailureCauses.unwrap(failure));
  }

  private void fetch(int partition, ReadPosition from) {
    pipeReadResult(
        readers.fetch(partition, from), fetchResult -> new Fetched(partition, from, fetchResult));
  }

  /**
   * Sends the outcome of a read to this actor, tagged with the current readers so that it is
   * ignored after a reload.
   */
  private <T> void pipeReadResult(CompletionStage<T> stage, Function<T, ReadResult> toReadResult) {
    TableReaders<K, V> currentReaders = readers;
    getContext()
        .pipeToSelf(
            stage,
            (result, failure) ->
                new ReadCompleted(
                    currentReaders,
                    failure == null
                        ? toReadResult.apply(result)
                        : new ReadFailed(FailureCauses.unwrap(failure))));
  }

  private Behavior<Command> fail(Throwable failure) {
    EscapingLogger.of(getContext().getLog())
        .error("Table of topic '{}' has failed: {}", topic, failure.getMessage());
    BackgroundFailures.get(getContext().getSystem())
        .reportBriefly("The table of topic '%s'".formatted(topic), failure);
    view.close(failure);
    hasFailed = true;
    return Behaviors.stopped();
  }

  private Behavior<Command> onPostStop(PostStop signal) {
    view.close(
        new IllegalStateException("its actor system has terminated, or its actor has failed"));
    readers.close();
    view.actorStopped.complete(Done.getInstance());
    return this;
  }
}
