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
import io.tidemark.common.ErrorCode;
import io.tidemark.common.TidemarkException;
import io.tidemark.internal.dispatch.FailureCauses;
import io.tidemark.internal.record.CorruptRecordException;
import io.tidemark.internal.supervision.BackgroundFailures;
import io.tidemark.internal.text.EscapingLogger;
import io.tidemark.internal.text.LogThrottle;
import io.tidemark.internal.wire.BrokerMessage.TopicDescribed;
import io.tidemark.serialization.SerializationException;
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

  /** Requests that the table read all records that are committed now. Such requests are numbered from 1. */
  record CatchUp(long call) implements Command {}

  record Close() implements Command {}

  private record Tick() implements Command {}

  private record Described(TopicDescribed topic) implements Command {}

  private record LookupFailed(Throwable failure) implements Command {}

  /**
   * The result of a read. It is ignored if the table has since replaced these readers in order to
   * reload.
   */
  private record Answered(TableReaders<?, ?> readers, Answer answer) implements Command {}

  private sealed interface Answer {}

  private record StartFound(int partition, long offset) implements Answer {}

  private record Fetched(int partition, ReadPosition from, FetchResult served) implements Answer {}

  private record EndsFound(List<Long> offsets) implements Answer {}

  private record ReadFailed(Throwable failure) implements Answer {}

  private final LogThrottle lookupFailures = new LogThrottle();
  private final ConsumerSettings<K, V> settings;
  private final String topic;
  private final TableView<K, V> view;
  private final TableCore<K, V> core = new TableCore<>();
  private final BadRecordHandler badRecords;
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
    this.badRecords = new BadRecordHandler(settings);
    this.readers = new TableReaders<>(settings, topic, badRecords::skipped);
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
        .onMessage(Answered.class, it -> it.readers() == readers ? onAnswer(it.answer()) : this)
        .onMessage(CatchUp.class, it -> perform(core.catchUp(it.call())))
        .onMessage(Tick.class, tick -> perform(core.secondPassed()))
        .onMessage(Described.class, this::onDescribed)
        .onMessage(LookupFailed.class, this::onLookupFailed)
        .onMessage(Close.class, close -> Behaviors.stopped())
        .onSignal(PostStop.class, this::onPostStop)
        .build();
  }

  private Behavior<Command> onDescribed(Described described) {
    TopicDescribed found = described.topic();
    return perform(core.described(found.topicId(), found.partitions().size()));
  }

  private Behavior<Command> onLookupFailed(LookupFailed failed) {
    core.lookUpFailed();
    if (isDenied(failed.failure())) {
      return fail(failed.failure());
    }
    EscapingLogger.of(getContext().getLog(), lookupFailures)
        .warn("Table of topic '{}' keeps trying: {}", topic, failed.failure().getMessage());
    return this;
  }

  private Behavior<Command> onAnswer(Answer answer) {
    if (answer instanceof Fetched fetched) {
      return onFetched(fetched);
    } else if (answer instanceof StartFound start) {
      fetch(start.partition(), new ReadPosition(start.offset(), -1));
      return perform(core.startFound(start.partition(), start.offset()));
    } else if (answer instanceof EndsFound ends) {
      return perform(core.endsFound(ends.offsets()));
    } else if (answer instanceof ReadFailed failed) {
      return onReadFailed(failed.failure());
    }
    throw new IllegalArgumentException("unknown answer " + answer);
  }

  private Behavior<Command> onFetched(Fetched fetched) {
    FetchResult served = fetched.served();
    ReadPosition next = fetched.from().behind(served.response());
    fetch(fetched.partition(), next);
    try {
      var rows =
          readers.decode(fetched.partition(), served, fetched.from().offset(), next.offset());
      return perform(core.fetched(rows));
    } catch (SerializationException | IllegalStateException e) {
      return fail(e);
    } catch (CorruptRecordException e) {
      return onReadFailed(e);
    }
  }

  private Behavior<Command> onReadFailed(Throwable failure) {
    if (isDenied(failure)) { return fail(failure); }
return perform(core.readFailed(String.valueOf(failure.getMessage())));
  }

  private static boolean isDenied(Throwable failure) {
    return failure instanceof TidemarkException known
        && known.error() == ErrorCode.TOPIC_AUTHORIZATION_FAILED;
  }

  private Behavior<Command> perform(List<TableEffect<K, V>> effects) {
    effects.forEach(this::perform);
    return hasFailed ? Behaviors.stopped() : this;
  }

  private void perform(TableEffect<K, V> effect) {
    if (effect instanceof TableEffect.Changed<K, V> changed) {
      view.change(changed.values());
    } else if (effect instanceof TableEffect.Loaded<K, V> loaded) {
      view.replace(loaded.values());
    } else if (effect instanceof TableEffect.CaughtUp<K, V> caughtUp) {
      view.caughtUp(caughtUp.calls());
    } else if (effect instanceof TableEffect.LookUp) {
      getContext().pipeToSelf(settings.client().metadata().lookUp(topic), TableActor::described);
    } else if (effect instanceof TableEffect.Read<K, V> read) {
      await(
          readers.open(read.topicId(), read.partition()),
          offset -> new StartFound(read.partition(), offset));
    } else if (effect instanceof TableEffect.FindEnds) {
      await(readers.ends(), EndsFound::new);
    } else if (effect instanceof TableEffect.StopReading<K, V> stop) {
      EscapingLogger.of(getContext().getLog())
          .warn("Table of topic '{}' loads again: {}", topic, stop.reason());
      readers.close();
      readers = new TableReaders<>(settings, topic, badRecords::skipped);
    } else if (effect instanceof TableEffect.NoSuchTopic) {
      ErrorCode error = ErrorCode.UNKNOWN_TOPIC_OR_PARTITION;
      fail(new TopicException(error, topic, TopicDiscovery.NO_SUCH_TOPIC));
    } else {
      throw new IllegalArgumentException("unknown effect " + effect);
    }
  }

  private static Command described(TopicDescribed found, @Nullable Throwable failure) {
    return failure == null ? new Described(found) : new LookupFailed(FailureCauses.cause(failure));
  }

  private void fetch(int partition, ReadPosition from) {
    await(readers.fetch(partition, from), served -> new Fetched(partition, from, served));
  }

  /** Sends the outcome of a read to this actor, tagged with the current readers so that it is ignored after a reload. */
  private <T> void await(CompletionStage<T> call, Function<T, Answer> answer) {
    TableReaders<K, V> asked = readers;
    getContext()
        .pipeToSelf(
            call,
            (result, failure) ->
                new Answered(
                    asked,
                    failure == null
                        ? answer.apply(result)
                        : new ReadFailed(FailureCauses.cause(failure))));
  }

  private Behavior<Command> fail(Throwable failure) {
    EscapingLogger.of(getContext().getLog())
        .error("Table of topic '{}' has failed: {}", topic, failure.getMessage());
    BackgroundFailures.get(getContext().getSystem())
        .reportBriefly("The table of topic '%s'".formatted(topic), failure);
    view.end(failure);
    hasFailed = true;
    return Behaviors.stopped();
  }

  private Behavior<Command> onPostStop(PostStop signal) {
    view.end(new IllegalStateException("its actor system has terminated, or its actor has failed"));
    readers.close();
    view.actorStopped.complete(Done.getInstance());
    return this;
  }
}
