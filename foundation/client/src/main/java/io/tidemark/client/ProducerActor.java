package io.tidemark.client;

import static io.tidemark.internal.time.Deadlines.NEVER;
import static java.util.Objects.requireNonNull;
import static java.util.concurrent.TimeUnit.MILLISECONDS;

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
import io.tidemark.client.internal.core.producer.ProducerEffect.CompletedRecords;
import io.tidemark.client.internal.core.producer.SendQueueItem;
import io.tidemark.client.internal.metrics.ClientMetrics;
import io.tidemark.client.internal.metrics.LabelledCounters;
import io.tidemark.client.internal.metrics.ProducerCounters;
import io.tidemark.client.internal.producer.ProducerMemoryLimiter;
import io.tidemark.client.internal.producer.SendQueue;
import io.tidemark.client.internal.transport.ClusterNodes;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.dispatch.PreciseTimer;
import io.tidemark.internal.metrics.LatencyRecorder;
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
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;

/**
 * Sends one producer's records to one topic. This actor takes the records that application threads
 * have added to its {@link SendQueue}, and performs the messaging and timers for {@link
 * ProducerCore}, which decides on batching and retries. {@link SendResultDispatcher} then reports
 * each record's result to the application.
 */
final class ProducerActor extends AbstractBehavior<ProducerActor.Command> {

  sealed interface Command extends DeadLetterSuppression {}

  /** The {@link SendQueue} has new records. */
  record DrainSendQueue() implements Command {}

  record Close() implements Command {}

  private record MetadataReceived(TopicDescribed topic) implements Command {}

  private record ProducerIdReceived(ControllerAnswered reply) implements Command {}

  private record ProduceResponseReceived(ReplicaMessage.Reply reply) implements Command {}

  private record Tick() implements Command {}

  private record IdleTimeout() implements Command {}

  private record RefreshMetadata() implements Command {}

  /** A batch has waited for the full linger time. Dead letters of this message are not logged. */
  private record LingerExpired() implements Command {}

  /** Interval of ticks while records are unacknowledged; the core decides what is due. */
  private static final Duration TICK_INTERVAL = Duration.ofMillis(10);

  private static final Duration IDLE_TIMEOUT = Duration.ofSeconds(1);
  private static final long WARNING_CHECK_INTERVAL_NANOS = MILLISECONDS.toNanos(200);

  private final String topic;
  private final ClusterNodes nodes;
  private final TimerScheduler<Command> timers;
  private final PreciseTimer<Command> lingerTimer;
  private final ProducerCore core;
  private final TopicDiscovery topicDiscovery;

  private final ActorRef<TopicDescribed> metadataAdapter;
  private final ActorRef<ControllerAnswered> producerIdAdapter;
  private final ActorRef<ReplicaMessage.Reply> produceResponseAdapter;
  private final ProducerMemoryLimiter memory;
  private final AtomicLong firstProducerId;
  private final SendQueue sendQueue;
  private final SendResultDispatcher results;
  private final LabelledCounters.Lease<ProducerCounters> counters;
  private final LatencyRecorder sendDurations;
  private final int clientMaxBatchBytes;
  private final Map<Long, CompletableFuture<Void>> pendingFlushes = new HashMap<>();
  private final long originNanos = System.nanoTime();

  /**
   * When the actor began to drain the send queue. All drained records share this time, which saves
   * reading the clock for each record.
   */
  private long drainStartedAt;

  private Map<Integer, String> brokerAddresses = Map.of();

  /** The offset of the metadata that the core has, or 0 if it has none. */
  private long metadataOffset;

  /** The client's number of topic changes when {@link #metadataOffset} was last checked. */
  private long checkedTopicChanges;

  private long nextFlushToken;

  /** The number of records that have been passed to the core. */
  private long submittedCount;

  /** The number of records whose result has been reported. */
  private long reportedCount;

  /**
   * The record for which the core threw an exception. The core may not have stored it, in which
   * case this actor must fail the record when it stops.
   */
  private @Nullable OutgoingRecord recordThatThrew;

  private long nextWarningCheckAt;
  private boolean isTickScheduled;
  private long lingerDeadline = NEVER;

  private ProducerActor(
      ActorContext<Command> context,
      TimerScheduler<Command> timers,
      String topic,
      SendQueue sendQueue,
      Setup setup) {
    super(context);
    context.setLoggerName(LoggerNames.PRODUCER);
    ClusterNodes nodes = setup.nodes();
    this.topic = topic;
    this.topicDiscovery = new TopicDiscovery(List.of(topic));
    this.nodes = nodes;
    this.timers = timers;
    this.lingerTimer = new PreciseTimer<>(context.getSelf(), new LingerExpired());
    this.memory = setup.memory();
    this.firstProducerId = setup.firstProducerId();
    this.sendQueue = sendQueue;
    this.results = setup.results();
    int firstPartition = ThreadLocalRandom.current().nextInt(Integer.MAX_VALUE);
    this.core = new ProducerCore(topic, setup.settings(), firstPartition);

    this.clientMaxBatchBytes = setup.maxBatchBytes();
    this.metadataAdapter = context.messageAdapter(TopicDescribed.class, MetadataReceived::new);
    this.producerIdAdapter =
        context.messageAdapter(ControllerAnswered.class, ProducerIdReceived::new);
    this.produceResponseAdapter =
        context.messageAdapter(ReplicaMessage.Reply.class, ProduceResponseReceived::new);
    timers.startSingleTimer(new RefreshMetadata(), core.metadataMaxAge());
    // If missing topics have filled their shares of the buffer, a stream waits for this lookup.
    nodes.describe(topic, metadataAdapter);
    ClientMetrics metrics = ClientMetrics.get(context.getSystem());
    this.counters = metrics.producers().open(topic);
    this.sendDurations = metrics.sendDurations();
  }

  /**
   * The settings, and the objects that the actor shares with the rest of its producer.
   *
   * @param firstProducerId the first ID that any of the producer's topics has received, or −1. A
   *     producer never starts a second actor for a topic, which would use sequence numbers twice
   */
  record Setup(
      ProducerCoreSettings settings,
      ClusterNodes nodes,
      int maxBatchBytes,
      ProducerMemoryLimiter memory,
      SendResultDispatcher results,
      AtomicLong firstProducerId) {}

  static Behavior<Command> create(String topic, SendQueue sendQueue, Setup setup) {
    return Behaviors.setup(
        context ->
            Behaviors.withTimers(
                timers -> new ProducerActor(context, timers, topic, sendQueue, setup)));
  }

  @Override
  public Receive<Command> createReceive() {
    return newReceiveBuilder()
        .onMessage(DrainSendQueue.class, this::onDrainSendQueue)
        .onMessage(ProduceResponseReceived.class, this::onProduceResponseReceived)
        .onMessage(Tick.class, this::onTick)
        .onMessage(RefreshMetadata.class, this::onRefreshMetadata)
        .onMessage(IdleTimeout.class, this::onIdleTimeout)
        .onMessage(LingerExpired.class, this::onLingerExpired)
        .onMessage(MetadataReceived.class, this::onMetadataReceived)
        .onMessage(ProducerIdReceived.class, this::onProducerIdReceived)
        .onMessage(Close.class, close -> Behaviors.stopped())
        .onSignal(PostStop.class, this::onPostStop)
        .build();
  }

  private Behavior<Command> onDrainSendQueue(DrainSendQueue command) {
    drainStartedAt = now();
    if (sendQueue.drain(this::handleQueueItem)) {
      getContext().getSelf().tell(command);
    }
    return finishInput();
  }

  private void handleQueueItem(SendQueueItem item) {
    switch (item) {
      case OutgoingRecord record -> {
        submittedCount++;
        checkForTopicChange();
        try {
          executeAll(core.send(record, drainStartedAt));
        } catch (RuntimeException e) {
          recordThatThrew = record;
          throw e;
        }
      }
      case SendQueue.BeginTransaction begin -> core.beginTransaction(begin.producer);
      case SendQueue.Flush flush -> {
        long token = nextFlushToken++;
        pendingFlushes.put(token, flush.done);
        executeAll(core.flush(token, drainStartedAt));
      }
      default -> throw new IllegalArgumentException("unknown item " + item);
    }
  }

  /** Tells the core if the client has changed the topic since the core's metadata was current. */
  private void checkForTopicChange() {
    long topicChanges = nodes.metadata().topicChangeCount();
    if (topicChanges != checkedTopicChanges) {
      checkedTopicChanges = topicChanges;
      if (nodes.metadata().hasChangedSince(topic, metadataOffset)) {
        core.handleTopicChanged();
      }
      checkForSettingsChange();
    }
  }

  private void checkForSettingsChange() {
    if (nodes.metadata().haveSettingsChangedSince(topic, metadataOffset)) {
      core.handleSettingsChanged();
    }
  }

  private Behavior<Command> onProduceResponseReceived(ProduceResponseReceived received) {
    ReplicaMessage.Reply reply = received.reply();
    return execute(
        core.handleProduceResponse(reply.requestId(), (ProduceResponse) reply.response(), now()));
  }

  private Behavior<Command> onMetadataReceived(MetadataReceived described) {
    TopicDescribed metadata = described.topic();
    if (metadata.error() != ErrorCode.NONE) {
      return execute(core.handleAuthorizationFailure(metadata.error(), metadata.explainError()));
    }
    if (nodes.metadata().hasChangedSince(topic, metadata.metadataOffset())) {
      // The change was made while this description waited in the mailbox.
      return this;
    }
    if (metadata.topicId() != null) {
      metadataOffset = metadata.metadataOffset();
    }
    brokerAddresses = metadata.brokers();
    results.destinations().updatePartitions(metadata.partitions());
    memory.retryWaiters();
    core.offerFirstProducerId(firstProducerId.get());
    topicDiscovery.handleMetadata(topic, metadata.topicId() != null, now());

    int maxBatchBytes = Math.min(metadata.maxBatchBytes(), clientMaxBatchBytes);
    executeAll(
        core.handleMetadata(metadata.topicId(), maxBatchBytes, metadata.partitions(), now()));
    if (metadata.topicId() != null) {
      // The settings may have changed while this description waited in the mailbox.
      checkForSettingsChange();
    }
    return finishInput();
  }

  private Behavior<Command> onProducerIdReceived(ProducerIdReceived received) {
    ControllerAnswered reply = received.reply();
    List<ProducerEffect> effects =
        core.handleProducerIdResponse(reply.requestId(), reply.response(), now());
    firstProducerId.compareAndSet(-1, core.firstProducerId());
    return execute(effects);
  }

  private Behavior<Command> onTick(Tick tick) {
    isTickScheduled = false;
    long now = now();
    if (now >= nextWarningCheckAt) {
      nextWarningCheckAt = now + WARNING_CHECK_INTERVAL_NANOS;

      topicDiscovery
          .pollWarnings(now)
          .forEach(it -> EscapingLogger.of(getContext().getLog()).warn("Records wait for {}", it));
    }
    checkForTopicChange();
    executeAll(core.handleTimePassed(now));
    if (core.isIdle() && !timers.isTimerActive(new IdleTimeout())) {
      timers.startSingleTimer(new IdleTimeout(), IDLE_TIMEOUT);
    }
    return finishInput();
  }

  private Behavior<Command> onIdleTimeout(IdleTimeout timeout) {
    core.releaseBuffers();
    return this;
  }

  private Behavior<Command> onRefreshMetadata(RefreshMetadata refresh) {
    nodes.describe(topic, metadataAdapter);
    timers.startSingleTimer(refresh, core.metadataMaxAge());
    return this;
  }

  private Behavior<Command> onLingerExpired(LingerExpired expired) {
    lingerDeadline = NEVER;
    return execute(core.handleTimePassed(now()));
  }

  private Behavior<Command> execute(List<ProducerEffect> effects) {
    executeAll(effects);
    return finishInput();
  }

  private void executeAll(List<ProducerEffect> effects) {
    // Usually there are no effects. An iterator for each record would cause most of the garbage.
    if (!effects.isEmpty()) {
      effects.forEach(this::execute);
    }
  }

  /**
   * Sends the batches that have nothing to wait for, and sets the timers. While records are in the
   * send queue, the batches stay open for them, because the message that drains them is on its way.
   */
  private Behavior<Command> finishInput() {
    if (sendQueue.isEmpty()) {
      executeAll(core.sendToIdleLeaders(now()));
    }
    scheduleTimers();
    return this;
  }

  /**
   * Schedules the next tick if records are pending, and the linger timer if a batch is due earlier
   * than before.
   */
  private void scheduleTimers() {
    if (!isTickScheduled && !core.isIdle()) {
      isTickScheduled = true;
      getContext().scheduleOnce(TICK_INTERVAL, getContext().getSelf(), new Tick());
    }
    if (core.lingerDeadline() < lingerDeadline) {
      lingerDeadline = core.lingerDeadline();
      lingerTimer.scheduleIn(lingerDeadline - now());
    }
  }

  private void execute(ProducerEffect effect) {
    switch (effect) {
      case ProducerEffect.SendBatch send ->
          nodes.tellReplica(
              brokerAddresses.get(send.leaderId()),
              new ReplicaMessage.Ask(send.requestId(), send.request(), produceResponseAdapter));
      case ProducerEffect.Succeeded success -> reportSuccess(success);
      case ProducerEffect.Failed failure ->
          reportResults(failure.records(), i -> null, exceptionOf(failure));
      case ProducerEffect.RequestMetadata _ -> nodes.describe(topic, metadataAdapter);
      case ProducerEffect.RequestProducerId request ->
          nodes.sendToAny(
              new AskController(request.requestId(), new InitProducerId(), producerIdAdapter));
      case ProducerEffect.Flushed flushed ->
          results.completeFlush(
              requireNonNull(
                  pendingFlushes.remove(flushed.token()), "the core completes each flush once"));
    }
  }

  private void reportSuccess(ProducerEffect.Succeeded success) {
    counters.counters().records().add(success.records().callbacks().size());
    counters.counters().bytes().add(success.batchBytes());
    sendDurations.record(now() - success.createdAt());
    reportResults(
        success.records(),
        i -> new Results.Written(topic, success.partition(), success.offset(i)),
        null);
  }

  private ProducerException exceptionOf(ProducerEffect.Failed failure) {
    if (failure.error() == ErrorCode.OVERLOADED && !failure.mayBeWritten()) {
      return new BufferExhaustedException(topic, failure.partition(), memory.limit());
    }
    return new ProducerException(
        failure.error(),
        topic,
        failure.partition(),
        failure.mayBeWritten(),
        nodes.explain(failure.error(), failure.reason()));
  }

  private void reportResults(
      CompletedRecords records,
      IntFunction<@Nullable RecordMetadata> metadataAt,
      @Nullable ProducerException failure) {
    reportedCount += records.callbacks().size();
    results.report(records, metadataAt, failure);
  }

  /**
   * Fails the records that have no result yet, and completes the pending flushes. Records remain
   * only if this actor has failed, or the actor system has terminated without closing the producer.
   */
  private Behavior<Command> onPostStop(PostStop signal) {
    counters.close();
    memory.close();
    String reason = "the actor system has terminated, or the producer's actor has failed";
    executeAll(core.failPending(reason));
    ProducerException failure =
        new ProducerException(
            ErrorCode.CLIENT_CLOSED,
            topic,
            ProducerRecord.ANY_PARTITION,
            /* mayBeWritten= */ false,
            reason);
    if (recordThatThrew != null && reportedCount < submittedCount) {
      results.fail(recordThatThrew, failure);
    }
    pendingFlushes.values().forEach(results::completeFlush);
    sendQueue.close(
        item -> {
          if (item instanceof OutgoingRecord record) {
            results.fail(record, failure);
          } else if (item instanceof SendQueue.Flush flush) {
            results.completeFlush(flush.done);
          }
        });
    return this;
  }

  private long now() {
    return System.nanoTime() - originNanos;
  }
}
