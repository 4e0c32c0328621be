package io.tidemark.client;

import static io.tidemark.internal.time.Deadlines.NEVER;
import static java.util.Objects.requireNonNull;

import akka.Done;
import akka.actor.DeadLetterSuppression;
import akka.actor.typed.ActorRef;
import akka.actor.typed.Behavior;
import akka.actor.typed.PostStop;
import akka.actor.typed.javadsl.AbstractBehavior;
import akka.actor.typed.javadsl.ActorContext;
import akka.actor.typed.javadsl.Behaviors;
import akka.actor.typed.javadsl.Receive;
import akka.actor.typed.javadsl.TimerScheduler;
import io.tidemark.client.internal.core.consumer.FetchWait;
import io.tidemark.client.internal.core.consumer.ReaderCore;
import io.tidemark.client.internal.core.consumer.ReaderEffect;
import io.tidemark.client.internal.transport.ClusterNodes;
import io.tidemark.client.internal.transport.ParkedFetchWatcher;
import io.tidemark.client.internal.transport.ParkedFetchWatcher.ParkedFetch;
import io.tidemark.client.internal.transport.PartitionView;
import io.tidemark.common.ErrorCode;
import io.tidemark.common.IsolationLevel;
import io.tidemark.internal.protocol.controller.ControllerRequest.ConfirmForeignEpoch;
import io.tidemark.internal.protocol.replica.FetchResponse;
import io.tidemark.internal.protocol.replica.ListOffsetsRequest.Position;
import io.tidemark.internal.text.EscapingLogger;
import io.tidemark.internal.wire.BrokerMessage.AskController;
import io.tidemark.internal.wire.BrokerMessage.TopicDescribed;
import io.tidemark.internal.wire.ReplicaMessage;
import io.tidemark.internal.wire.ReplicaMessage.ControllerAnswered;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * The actor behind a {@code PartitionReader}, through which a client reads one partition. The actor
 * queues the reader's fetches and offset requests, runs them one at a time, and enforces their
 * timeouts. {@link ReaderCore} decides which replica to ask and when to retry. While a fetch is
 * parked, the actor sleeps, and the client's {@link ParkedFetchWatcher} wakes it if necessary.
 */
final class ReaderActor extends AbstractBehavior<ReaderActor.Command> {

  sealed interface Command extends DeadLetterSuppression {}

  /** A request to the reader. Requests are handled one after the other. */
  sealed interface ReaderRequest extends Command {
    CompletableFuture<?> result();

    /** Returns the request's timeout, or null if it may wait indefinitely. */
    @Nullable Duration timeout();
  }

  /** Reads the next batches from an offset on. */
  record Read(
      long offset,
      int lastEpoch,
      int maxBytes,
      FetchWait waiting,
      @Nullable Duration timeout,
      CompletableFuture<FetchResult> result)
      implements ReaderRequest {}

  /** A fetch response, with the broker that sent it and the ID of the topic that was read. */
  record FetchResult(FetchResponse response, int broker, UUID topicId) {}

  /** Looks up the earliest offset, the latest offset, or the offset for a timestamp. */
  record ListOffset(
      Position position, long timestamp, @Nullable Duration timeout, CompletableFuture<Long> result)
      implements ReaderRequest {}

  record DeleteBefore(long offset, @Nullable Duration timeout, CompletableFuture<Long> result)
      implements ReaderRequest {}

  record Close() implements Command {}

  private record MetadataReceived(TopicDescribed topic) implements Command {}

  private record ResponseReceived(ReplicaMessage.Reply reply) implements Command {}

  private record EpochChecked(ControllerAnswered reply) implements Command {}

  private record FetchMayBeLost() implements Command {}

  private record Tick() implements Command {}

  /**
   * A request in the reader's queue.
   *
   * @param deadlineNanos deadline on the clock of {@link #now}
   */
  private record QueuedRequest(ReaderRequest request, long deadlineNanos) {}

  private static final Duration TICK_INTERVAL = Duration.ofMillis(50);
  private static final int MAX_QUEUED_REQUESTS = 1_000;

  private final String topic;
  private final int partition;
  private final @Nullable UUID requiredTopicId;
  private final boolean pausesDuringRestore;
  private final ClusterNodes nodes;
  private final ReaderCore core;
  private final TimerScheduler<Command> timers;

  private final ActorRef<TopicDescribed> metadataAdapter;
  private final ActorRef<ReplicaMessage.Reply> responseAdapter;
  private final ActorRef<ControllerAnswered> epochCheckAdapter;
  private final long originNanos = System.nanoTime();
  private Map<Integer, String> brokerAddresses = Map.of();

  /** The pending requests in order of arrival. The core is working on the first one. */
  private final Deque<QueuedRequest> requests = new ArrayDeque<>();

  private final CompletableFuture<Done> terminated;
  private @Nullable UUID topicId;
  private long metadataOffset;

  /** What the last metadata has said about the partition; null before any metadata. */
  private @Nullable PartitionView view;

  private boolean isWatched;

  /** When the scheduled tick is due; {@code NEVER} if there is none. */
  private long nextTickAt = NEVER;

  private ReaderActor(ActorContext<Command> context, TimerScheduler<Command> timers, Setup setup) {
    super(context);
    this.timers = timers;
    context.setLoggerName(ReaderActor.class);
    this.topic = setup.topic();
    this.partition = setup.partition();
    this.requiredTopicId = setup.source().requiredTopicId();
    this.pausesDuringRestore = setup.source().pausesDuringRestore();
    this.nodes = setup.nodes();
    this.terminated = setup.terminated();
    this.core = new ReaderCore(partition, setup.source().fixedBrokerId(), setup.source().rack());
    core.setIsolation(setup.source().isolation());

    this.metadataAdapter = context.messageAdapter(TopicDescribed.class, MetadataReceived::new);
    this.responseAdapter =
        context.messageAdapter(ReplicaMessage.Reply.class, ResponseReceived::new);
    this.epochCheckAdapter = context.messageAdapter(ControllerAnswered.class, EpochChecked::new);
  }

  /**
   * The replica to read from.
   *
   * @param fixedBrokerId the broker to read from; −1 for the leader or the replica that it proposes
   * @param rack the reader's rack; empty to read only from the leader
   * @param requiredTopicId the ID of the topic to read; null for whichever has the name
   * @param pausesDuringRestore whether requests wait until the cluster's restore is finished
   */
  record Source(
      int fixedBrokerId,
      String rack,
      IsolationLevel isolation,
      @Nullable UUID requiredTopicId,
      boolean pausesDuringRestore) {
    Source(int fixedBrokerId, String rack, IsolationLevel isolation) {
      this(
          fixedBrokerId,
          rack,
          isolation,
          /* requiredTopicId= */ null,
          /* pausesDuringRestore= */ false);
    }
  }

  /**
   * Says which partition the actor reads, and how it reaches the brokers.
   *
   * @param terminated completes when the actor stops
   */
  record Setup(
      String topic,
      int partition,
      Source source,
      ClusterNodes nodes,
      CompletableFuture<Done> terminated) {}

  static Behavior<Command> create(Setup setup) {
    return Behaviors.setup(
        context -> Behaviors.withTimers(timers -> new ReaderActor(context, timers, setup)));
  }

  @Override
  public Receive<Command> createReceive() {
    return newReceiveBuilder()
        .onMessage(ReaderRequest.class, this::onRequest)
        .onMessage(ResponseReceived.class, this::onResponseReceived)
        .onMessage(MetadataReceived.class, this::onMetadataReceived)
        .onMessage(EpochChecked.class, this::onEpochChecked)
        .onMessage(FetchMayBeLost.class, loss -> execute(core.unpark(now())))
        .onMessage(Tick.class, this::onTick)
        .onMessage(Close.class, close -> Behaviors.stopped())
        .onSignal(PostStop.class, this::onPostStop)
        .build();
  }

  private Behavior<Command> onRequest(ReaderRequest request) {
    if (requests.size() >= MAX_QUEUED_REQUESTS) {
      String reason =
          MAX_QUEUED_REQUESTS + " requests of this reader are already waiting; try again later";
      request
          .result()
          .completeExceptionally(new ReadException(ErrorCode.OVERLOADED, topic, partition, reason));
      return this;
    }
    Duration timeout = request.timeout();
    requests.add(new QueuedRequest(request, timeout == null ? NEVER : now() + timeout.toNanos()));
    return execute(requests.size() == 1 ? startRequest(request) : core.unpark(now()));
  }

  private List<ReaderEffect> startRequest(ReaderRequest request) {
    if (nodes.metadata().isOutdated(metadataOffset)) {
      core.markMetadataOutdated();
    }
    return switch (request) {
      case Read read ->
          core.read(read.offset(), read.lastEpoch(), read.maxBytes(), allowedWaitOf(read), now());
      case ListOffset listOffset ->
          core.listOffset(listOffset.position(), listOffset.timestamp(), now());
      case DeleteBefore delete -> core.deleteBefore(delete.offset(), now());
    };
  }

  /** Keeps a fetch from being parked if it would hold up other requests. */
  private FetchWait allowedWaitOf(Read read) {
    return read.waiting() == FetchWait.PARK_IF_IDLE && requests.size() > 1
        ? FetchWait.BRIEF
        : read.waiting();
  }

  private Behavior<Command> onResponseReceived(ResponseReceived received) {
    ReplicaMessage.Reply reply = received.reply();
    return execute(core.handleResponse(reply.requestId(), reply.response(), now()));
  }

  private Behavior<Command> onEpochChecked(EpochChecked received) {
    ControllerAnswered reply = received.reply();
    return execute(
        core.handleControllerResponse(reply.requestId(), reply.response().error(), now()));
  }

  private Behavior<Command> onMetadataReceived(MetadataReceived described) {
    TopicDescribed metadata = described.topic();
    if (metadata.error() != ErrorCode.NONE) {
      core.cancelRead();
      while (!requests.isEmpty()) {
        failCurrentRequest(
            new ReadException(metadata.error(), topic, partition, metadata.explainError()));
      }
      stopWatching();
      return this;
    }
    brokerAddresses = metadata.brokers();
    metadataOffset = metadata.metadataOffset();
    view = PartitionView.of(metadata, partition);
    UUID describedId = metadata.topicId();
    if (describedId == null
        || metadata.partitions().size() <= partition
        || (requiredTopicId != null && !requiredTopicId.equals(describedId))) {
      return execute(core.handleMetadata(null, null, now()));
    }
    if (pausesDuringRestore && metadata.pausesSideEffects()) {
      core.awaitRestore(now());
      return execute(List.of());
    }
    topicId = describedId;
    return execute(core.handleMetadata(topicId, metadata.partitions().get(partition), now()));
  }

  private Behavior<Command> onTick(Tick tick) {
    nextTickAt = NEVER;
    if (core.isIdle()) {
      stopWatching();
    }
    expireOverdue(now());

    return execute(core.handleTimePassed(now()));
  }

  /**
   * Fails the requests whose deadlines have passed, and cancels the core's current request if it is
   * among them.
   */
  private void expireOverdue(long now) {
    QueuedRequest first = requests.peek();
    for (QueuedRequest queued : List.copyOf(requests)) {
      if (now >= queued.deadlineNanos()) {
        requests.remove(queued);
        ReaderEffect.ReadError lastFailure = core.lastFailure();
        String reason =
            "no answer within " + queued.request().timeout() + ": " + lastFailure.reason();
        queued
            .request()
            .result()
            .completeExceptionally(
                new ReadException(
                    lastFailure.error(),
                    topic,
                    partition,
                    nodes.explain(ErrorCode.REQUEST_TIMED_OUT, reason)));
      }
    }
    if (first != null && requests.peek() != first) {
      core.cancelRead();
    }
  }

  /** Executes the core's effects, and then starts the next queued request if the core is idle. */
  private Behavior<Command> execute(List<ReaderEffect> effects) {
    // An idle core stays watched until the next tick, because another parked fetch usually follows.
    if (core.isParked()) {
      watchParkedFetch();
    } else if (!core.isIdle()) {
      stopWatching();
    }
    for (ReaderEffect effect : effects) {
      execute(effect);
    }
    if (core.isIdle() && !requests.isEmpty()) {
      return execute(startRequest(requests.peek().request()));
    }
    if (!core.isIdle()) {
      scheduleTick();
    }
    return this;
  }

  /** Schedules the tick that the core needs next, unless an earlier tick is scheduled. */
  private void scheduleTick() {
    long now = now();
    long dueAt = core.isParked() ? core.parkedUntil() : now + TICK_INTERVAL.toNanos();
    if (dueAt < nextTickAt) {
      nextTickAt = dueAt;
      timers.startSingleTimer(new Tick(), Duration.ofNanos(Math.max(0, dueAt - now)));
    }
  }

  private void watchParkedFetch() {
    isWatched = true;
    ActorRef<Command> self = getContext().getSelf();
    var fetch =
        new ParkedFetch(
            topic,
            requireNonNull(view, "metadata arrives before the first fetch"),
            metadataOffset,
            core.targetBroker(),
            () -> self.tell(new FetchMayBeLost()));
    nodes.parkedFetches().watch(metadataAdapter, fetch);
  }

  private void stopWatching() {
    if (isWatched) {
      isWatched = false;
      nodes.parkedFetches().unwatch(metadataAdapter);
    }
  }

  private void execute(ReaderEffect effect) {
    switch (effect) {
      case ReaderEffect.Send send ->
          nodes.tellReplica(
              brokerAddresses.get(send.broker()),
              new ReplicaMessage.Ask(send.requestId(), send.request(), responseAdapter));
      case ReaderEffect.RequestMetadata lookup when lookup.routine() ->
          nodes.describeShared(topic, metadataAdapter);
      case ReaderEffect.RequestMetadata _ -> nodes.describe(topic, metadataAdapter);
      case ReaderEffect.CheckEpochWithController lookup -> {
        var request = new ConfirmForeignEpoch(topic, lookup.partition(), lookup.leaderEpoch());
        nodes.sendToAny(new AskController(lookup.requestId(), request, epochCheckAdapter));
      }
      case ReaderEffect.Deliver deliver ->
          ((Read) requests.remove().request())
              .result()
              .complete(
                  new FetchResult(
                      deliver.response(),
                      deliver.broker(),
                      requireNonNull(topicId, "metadata arrives before the first fetch")));
      case ReaderEffect.DeliverOffset deliver -> {
        ReaderRequest request = requests.remove().request();
        if (request instanceof ListOffset listOffset) {
          listOffset.result().complete(deliver.offset());
        } else if (request instanceof DeleteBefore delete) {
          delete.result().complete(deliver.offset());
        } else {
          throw new IllegalStateException("an offset does not answer " + request);
        }
      }
      case ReaderEffect.OutOfRange outOfRange ->
          failCurrentRequest(new OffsetOutOfRangeException(topic, partition, outOfRange.offset()));
      case ReaderEffect.ForeignOffset foreign ->
          failCurrentRequest(new OffsetOutOfRangeException(topic, partition, foreign));
      case ReaderEffect.Truncated truncated ->
          failCurrentRequest(
              new LogTruncationException(new TopicPartition(topic, partition), truncated));
      case ReaderEffect.Rejected rejected ->
          failCurrentRequest(
              rejected.error() == ErrorCode.UNKNOWN_TOPIC_OR_PARTITION
                  ? new ReadException(
                      rejected.error(), topic, partition, core.lastFailure().reason())
                  : new ReadException(rejected.error(), topic, partition));
      case ReaderEffect.ReportError warning ->
          EscapingLogger.of(getContext().getLog())
              .warn(
                  "Cannot read {}-{}: {}: {}; the reader keeps trying",
                  topic,
                  partition,
                  warning.lastFailure().error(),
                  warning.lastFailure().reason());
    }
  }

  private void failCurrentRequest(RuntimeException failure) {
    requests.remove().request().result().completeExceptionally(failure);
  }

  private Behavior<Command> onPostStop(PostStop signal) {
    stopWatching();
    terminated.complete(Done.getInstance());
    return this;
  }

  private long now() {
    return System.nanoTime() - originNanos;
  }
}
