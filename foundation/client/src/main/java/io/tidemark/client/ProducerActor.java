package io.tidemark.client;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static io.tidemark.internal.time.Deadlines.NEVER;
import static java.util.Objects.requireNonNull;

import akka.actor.DeadLetterSuppression;
import akka.actor.typed.ActorRef;
import akka.actor.typed.Behavior;
import akka.actor.typed.PostStop;
import akka.actor.typed.javadsl.AbstractBehavior;
import akka.actor.typed.javadsl.ActorContext;
import akka.actor.typed.javadsl.Behaviors;
import akka.actor.typed.javadsl.Receive;
import akka.actor.typed.javadsl.TimerScheduler;
import io.tidemark.client.internal.LoggerNames;
import io.tidemark.client.internal.TopicDiscovery;
import io.tidemark.client.internal.core.producer.OutgoingRecord;
import io.tidemark.client.internal.core.producer.ProducerCore;
import io.tidemark.client.internal.core.producer.ProducerCoreSettings;
import io.tidemark.client.internal.core.producer.ProducerEffect;
import io.tidemark.client.internal.core.producer.ProducerEffect.Settled;
import io.tidemark.client.internal.core.producer.SendQueueItem;
import io.tidemark.client.internal.producer.ProducerMemoryLimiter;
import io.tidemark.client.internal.producer.SendQueue;
import io.tidemark.client.internal.transport.ClusterNodes;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.dispatch.PreciseTimer;
import io.tidemark.internal.protocol.controller.ControllerRequest.InitProducerId;
import io.tidemark.internal.protocol.replica.ProduceResponse;
import io.tidemark.internal.text.EscapingLogger;
import io.tidemark.internal.wire.BrokerMessage.AskController;
import io.tidemark.internal.wire.BrokerMessage.TopicDescribed;
import io.tidemark.internal.wire.ReplicaMessage;
import io.tidemark.internal.wire.ReplicaMessage.ControllerAnswered;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;

/**
 * Sends one producer's records to one topic. This actor takes the records that application threads
 * have added to its {@link SendQueue}, and performs the messaging and timers for {@link
 * ProducerCore}, which decides on batching and retries. {@link SendResultDispatcher} then reports
 * each record's result to the application.
 */
final class ProducerActor extends AbstractBehavior<ProducerActor.Command> {

  sealed interface Command {}

  /** The {@link SendQueue} has new records. */
  record TakeSends() implements Command {}

  record Close() implements Command {}

  private record Described(TopicDescribed topic) implements Command {}

  private record IdAnswered(ControllerAnswered answer) implements Command {}

  private record Produced(ReplicaMessage.Reply reply) implements Command {}

  private record Tick() implements Command {}

  private record IdleTimeout() implements Command {}

  private record Refresh() implements Command {}

  /** A batch has waited for the full linger time. Dead letters of this message are not logged. */
  private record Lingered() implements Command, DeadLetterSuppression {}

  /** Interval of ticks while records are unacknowledged; the core decides what is due. */
  private static final Duration TICK = Duration.ofMillis(10);

  private static final Duration IDLE_TIMEOUT = Duration.ofSeconds(1);
  private static final long REPORT_NANOS = MILLISECONDS.toNanos(200);

  private final String topic;
  private final ClusterNodes nodes;
  private final TimerScheduler<Command> timers;
  private final PreciseTimer<Command> lingering;
  private final ProducerCore core;
  private final TopicDiscovery topicDiscovery;

  private final ActorRef<TopicDescribed> descriptions;
  private final ActorRef<ControllerAnswered> ids;
  private final ActorRef<ReplicaMessage.Reply> answers;
  private final ProducerMemoryLimiter memory;
  private final SendQueue sends;
  private final SendResultDispatcher results;
  private final int ownMaxBatchBytes;
  private final Map<Long, CompletableFuture<Void>> flushes = new HashMap<>();
  private final long origin = System.nanoTime();

  /** When the actor began to drain the send queue. All drained records share this time, which saves reading the clock for each record. */
  private long takenAt;

  private Map<Integer, String> brokers = Map.of();
  private long nextFlush;

  /** The number of records that have been passed to the core. */
  private long submitted;

  /** The number of records whose result has been reported. */
  private long reported;

  /**
   * The record for which the core threw an exception. The core may not have stored it, in which
   * case this actor must fail the record when it stops.
   */
  private @Nullable OutgoingRecord recordThatThrew;

  private long reportAt;
  private boolean ticking;
  private long lingersUntil = NEVER;

  private ProducerActor(
      ActorContext<Command> context,
      TimerScheduler<Command> timers,
      String topic,
      SendQueue sends,
      Setup setup) {
    super(context);
    context.setLoggerName(LoggerNames.PRODUCER);
    ClusterNodes nodes = setup.nodes();
    this.topic = topic;
    this.topicDiscovery = new TopicDiscovery(List.of(topic));
    this.nodes = nodes;
    this.timers = timers;
    this.lingering = new PreciseTimer<>(context.getSelf(), new Lingered());
    this.memory = setup.memory();
    this.sends = sends;
    this.results = setup.results();
    int firstPartition = ThreadLocalRandom.current().nextInt(Integer.MAX_VALUE);
    this.core = new ProducerCore(topic, setup.settings(), firstPartition);

    this.ownMaxBatchBytes = setup.maxBatchBytes();
    this.descriptions = context.messageAdapter(TopicDescribed.class, Described::new);
    this.ids = context.messageAdapter(ControllerAnswered.class, IdAnswered::new);
    this.answers = context.messageAdapter(ReplicaMessage.Reply.class, Produced::new);
    timers.startSingleTimer(new Refresh(), core.metadataMaxAge());
  }

  record Setup(
      ProducerCoreSettings settings,
      ClusterNodes nodes,
      int maxBatchBytes,
      ProducerMemoryLimiter memory,
      SendResultDispatcher results) {}

  static Behavior<Command> create(String topic, SendQueue sends, Setup setup) {
    return Behaviors.setup(
        context ->
            Behaviors.withTimers(
                timers -> new ProducerActor(context, timers, topic, sends, setup)));
  }

  @Override
  public Receive<Command> createReceive() {
    return newReceiveBuilder()
        .onMessage(TakeSends.class, this::onTakeSends)
        .onMessage(Produced.class, this::onProduced)
        .onMessage(Tick.class, this::onTick)
        .onMessage(Refresh.class, this::onRefresh)
        .onMessage(IdleTimeout.class, this::onIdleTimeout)
        .onMessage(Lingered.class, this::onLingered)
        .onMessage(Described.class, this::onDescribed)
        .onMessage(IdAnswered.class, this::onIdAnswered)
        .onMessage(Close.class, close -> Behaviors.stopped())
        .onSignal(PostStop.class, this::onPostStop)
        .build();
  }

  private Behavior<Command> onTakeSends(TakeSends take) {
    takenAt = now();
    if (sends.take(this::take)) {
      getContext().getSelf().tell(take);
    }
    return resume();
  }

  private void take(SendQueueItem item) {
    if (item instanceof OutgoingRecord record) {
      submitted++;
      try {
        performAll(core.send(record, takenAt));
      } catch (RuntimeException e) {
        recordThatThrew = record;
        throw e;
      }
    } else if (item instanceof SendQueue.Begin begin) {
      core.begin(begin.producer);
    } else if (item instanceof SendQueue.Flush flush) {
      long token = nextFlush++;
      flushes.put(token, flush.done);
      performAll(core.flush(token, takenAt));
    } else {
      throw new IllegalArgumentException("unknown item " + item);
    }
  }

  private Behavior<Command> onProduced(Produced produced) {
    ReplicaMessage.Reply reply = produced.reply();
    return perform(core.answered(reply.requestId(), (ProduceResponse) reply.response(), now()));
  }

  private Behavior<Command> onDescribed(Described described) {
    TopicDescribed found = described.topic();
    if (found.error() != ErrorCode.NONE) {
      return perform(core.denied(found.error(), TopicException.NOT_AUTHORIZED));
    }
    brokers = found.brokers();
    topicDiscovery.described(topic, found.topicId() != null, now());

    int maxBatchBytes = Math.min(found.maxBatchBytes(), ownMaxBatchBytes);
    return perform(core.topicDescribed(found.topicId(), maxBatchBytes, found.partitions(), now()));
  }

  private Behavior<Command> onIdAnswered(IdAnswered answered) {
    return perform(
        core.idAnswered(answered.answer().requestId(), answered.answer().response(), now()));
  }

  private Behavior<Command> onTick(Tick tick) {
    ticking = false;
    long now = now();
    if (now >= reportAt) {
      reportAt = now + REPORT_NANOS;

      topicDiscovery
          .errorsToReport(now)
          .forEach(it -> EscapingLogger.of(getContext().getLog()).warn("Records wait for {}", it));
    }
    performAll(core.timePassed(now));
    if (core.isIdle() && !timers.isTimerActive(new IdleTimeout())) {
      timers.startSingleTimer(new IdleTimeout(), IDLE_TIMEOUT);
    }
    return resume();
  }

  private Behavior<Command> onIdleTimeout(IdleTimeout rested) {
    core.releaseBuffers();
    return this;
  }

  private Behavior<Command> onRefresh(Refresh refresh) {
    nodes.describe(topic, descriptions);
    timers.startSingleTimer(refresh, core.metadataMaxAge());
    return this;
  }

  private Behavior<Command> onLingered(Lingered lingered) {
    lingersUntil = NEVER;
    return perform(core.timePassed(now()));
  }

  private Behavior<Command> perform(List<ProducerEffect> effects) {
    performAll(effects);
    return resume();
  }

  private void performAll(List<ProducerEffect> effects) {
    // Usually there are no effects. An iterator for each record would cause most of the garbage.
    if (!effects.isEmpty()) {
      effects.forEach(this::perform);
    }
  }

  /** Schedules the next tick if records are pending, and the linger timer if a batch is due earlier than before. */
  private Behavior<Command> resume() {
    if (!ticking && !core.isIdle()) {
      ticking = true;
      timers.startSingleTimer(new Tick(), TICK);
    }
    if (core.lingersUntil() < lingersUntil) {
      lingersUntil = core.lingersUntil();
      lingering.scheduleIn(lingersUntil - now());
    }
    return this;
  }

  private void perform(ProducerEffect effect) {
    if (effect instanceof ProducerEffect.SendBatch send) {
      nodes.tellReplica(
          brokers.get(send.leaderId()),
          new ReplicaMessage.Ask(send.requestId(), send.request(), answers));
    } else if (effect instanceof ProducerEffect.Succeeded success) {
      tell(
          success.records(),
          i -> new Results.Written(topic, success.partition(), success.offset(i)),
          null);
    } else if (effect instanceof ProducerEffect.Failed failure) {
      tell(
          failure.records(),
          i -> null,
          new ProducerException(
              failure.error(),
              topic,
              failure.partition(),
              failure.mayBeWritten(),
              failure.reason()));
    } else if (effect instanceof ProducerEffect.AskTopic) {
      nodes.describe(topic, descriptions);
    } else if (effect instanceof ProducerEffect.AskProducerId ask) {
      nodes.sendToAny(new AskController(ask.requestId(), new InitProducerId(), ids));
    } else if (effect instanceof ProducerEffect.Flushed flushed) {
      results.flushed(requireNonNull(flushes.remove(flushed.token()), "the core completes each flush once"));
    } else {
      throw new IllegalArgumentException("unknown effect " + effect);
    }
  }

  private void tell(
      Settled records,
      IntFunction<@Nullable RecordMetadata> written,
      @Nullable ProducerException failure) {
    reported += records.callbacks().size();
    results.report(records, written, failure);
  }

  /** Fails the records that have no result yet, and completes the pending flushes. Records remain only if this actor has failed, or the actor system has terminated without closing the producer. */
  private Behavior<Command> onPostStop(PostStop signal) {
    memory.close();
    String reason = "the actor system has terminated";
    performAll(core.failPending(reason));
    ProducerException failure =
        new ProducerException(ErrorCode.CLIENT_CLOSED, topic, ProducerRecord.ANY_PARTITION, /* mayBeWritten= */ false, reason);
    if (recordThatThrew != null && reported < submitted) {
      results.fail(recordThatThrew, failure);
    }
    flushes.values().forEach(results::flushed);
    sends.end(
        item -> {
          if (item instanceof OutgoingRecord record) {
            results.fail(record, failure);
          } else if (item instanceof SendQueue.Flush flush) {
            results.flushed(flush.done);
          }
        });
    return this;
  }

  private long now() {
    return System.nanoTime() - origin;
  }
}
