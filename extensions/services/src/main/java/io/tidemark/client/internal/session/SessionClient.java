package io.tidemark.client.internal.session;

import static java.util.Objects.requireNonNull;

import akka.Done;
import akka.actor.DeadLetterSuppression;
import akka.actor.typed.ActorRef;
import akka.actor.typed.ActorSystem;
import akka.actor.typed.Behavior;
import akka.actor.typed.DispatcherSelector;
import akka.actor.typed.PostStop;
import akka.actor.typed.Props;
import akka.actor.typed.javadsl.AbstractBehavior;
import akka.actor.typed.javadsl.ActorContext;
import akka.actor.typed.javadsl.Behaviors;
import akka.actor.typed.javadsl.Receive;
import akka.actor.typed.javadsl.TimerScheduler;
import io.tidemark.client.internal.core.session.SessionCore;
import io.tidemark.client.internal.core.session.SessionOperation;
import io.tidemark.client.internal.transport.ClusterNodes;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.dispatch.ApplicationDispatcher;
import io.tidemark.internal.dispatch.PreciseTimer;
import io.tidemark.internal.dispatch.Uninterruptibly;
import io.tidemark.internal.memory.MemoryBudget;
import io.tidemark.internal.memory.MemoryBudgetExtension;
import io.tidemark.internal.memory.MemoryCategory;
import io.tidemark.internal.protocol.LengthPrefixedList;
import io.tidemark.internal.protocol.OperationKind;
import io.tidemark.internal.protocol.TopicName;
import io.tidemark.internal.protocol.replica.SessionRequest;
import io.tidemark.internal.protocol.replica.SessionResponse;
import io.tidemark.internal.supervision.ActorFailurePolicy;
import io.tidemark.internal.wire.BrokerMessage.TopicDescribed;
import io.tidemark.internal.wire.ReplicaMessage;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.function.IntUnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * The client that sends serialized commands and queries to the partitions of one state machine
 * type, or of the replicated journal. It numbers the commands within a session, so that a retry
 * after a failover does not run a command twice. This class is thread-safe.
 *
 * <p>Callers add their requests to a queue, which an internal actor drains. {@link SessionCore}
 * decides how the requests are batched and when they are retried, and the actor does the actual
 * sending. The memory for waiting requests is limited, as is the memory for replies whose callbacks
 * have not run yet.
 */
public final class SessionClient {
  /**
   * The most operations that the actor takes from the queue per message, so that a flood of them
   * cannot keep it from handling replies.
   */
  private static final int MAX_OPERATIONS_PER_DRAIN = 4_096;

  /** A few larger commands can fill a request, which is then sent without waiting. */
  private static final int MAX_DEFERRABLE_BYTES = 2 << 10;

  private static final Duration TICK_INTERVAL = Duration.ofMillis(20);
  private static final Duration IDLE_TICK_INTERVAL = Duration.ofSeconds(1);
  private static final String CLOSED_REASON =
      "the client was stopped or has failed, or its actor system is terminated or shutting down";

  private record Wake() implements DeadLetterSuppression {}

  private record Stop() implements DeadLetterSuppression {}

  private record Tick() implements DeadLetterSuppression {}

  private final SubmissionQueue<SessionOperation> queue = new SubmissionQueue<>(this::reject);
  private final ClusterNodes nodes;
  private final OperationMemoryLimiter operationMemory;
  private final ReplyMemoryLimiter replyMemory;

  /**
   * The number of pending operations that were submitted from the callback pool. A blocked callback
   * may be waiting for one of them.
   */
  private final AtomicInteger pendingFromCallbacks = new AtomicInteger();

  private final CallbackBatcher callbacks;
  private final ActorRef<Object> actor;
  private volatile AtomicLongArray seenOffsets = new AtomicLongArray(0);
  private final CompletableFuture<Done> stopped = new CompletableFuture<>();

  /**
   * Creates a client for one topic, and starts its actor.
   *
   * @param localBroker the broker of this process; −1 for none
   */
  public SessionClient(ActorSystem<?> system, ClusterNodes nodes, String topic, int localBroker) {
    SessionCore.Setup setup =
        new SessionCore.Setup(
            topic,
            localBroker,
            UUID.randomUUID().getLeastSignificantBits(),
            SessionRequest.SESSION_TIMEOUT_NANOS);
    this.nodes = nodes;
    MemoryBudget memory = MemoryBudgetExtension.of(system);
    boolean isJournal = TopicName.isJournalTopic(topic);
    this.operationMemory =
        new OperationMemoryLimiter(memory.open(MemoryCategory.WRITES, topic), isJournal);
    this.replyMemory = new ReplyMemoryLimiter(memory.open(MemoryCategory.READS, topic));
    this.callbacks = new CallbackBatcher(ApplicationDispatcher.pool(system));
    this.actor =
        system.systemActorOf(
            ActorFailurePolicy.FAIL_NODE.supervise(
                Behaviors.setup(
                    context ->
                        Behaviors.withTimers(timers -> new SessionActor(context, timers, setup)))),
            "tidemark-session-" + UUID.randomUUID(),
            // The journal's callbacks run in this actor, and must not hold up replication.
            isJournal ? Props.empty() : DispatcherSelector.fromConfig("tidemark.dispatcher"));
  }

  /**
   * Submits a command or query. The commands that one thread submits to one partition run in that
   * order.
   */
  public void submit(SessionOperation operation) {
    int queueIndex = operationMemory.queueOf(operation, seenOffsets.length());
    String rejectionReason = operationMemory.rejectionReason(operation, queueIndex);
    if (rejectionReason != null) {
      operation.callback().onFailure(ErrorCode.OVERLOADED, false, rejectionReason);
      return;
    }
    operationMemory.add(queueIndex, OperationMemoryLimiter.sizeOf(operation));
    boolean isDeferrable =
        operation.kind() == OperationKind.COMMAND
            && operation.body().remaining() <= MAX_DEFERRABLE_BYTES;
    if (queue.add(
        operation.withCallback(new MemoryTrackingCallback(operation, queueIndex)), isDeferrable)) {
      Uninterruptibly.tell(actor, new Wake());
    }
  }

  /**
   * Returns the offset below which the replies to this client have reflected all records of the
   * partition, or 0 if there was no reply yet.
   */
  public long position(IntUnaryOperator partitionOf) {
    AtomicLongArray offsets = seenOffsets;
    return offsets.length() == 0 ? 0 : offsets.get(partitionOf.applyAsInt(offsets.length()));
  }

  /** Fails all pending and later operations, and completes when the actor has stopped. */
  public CompletionStage<Done> stop() {
    Uninterruptibly.tell(actor, new Stop());
    return stopped.copy();
  }

  private void reject(SessionOperation operation) {
    operation.callback().onFailure(ErrorCode.CLIENT_CLOSED, false, CLOSED_REASON);
    callbacks.deliver();
  }

  /**
   * Keeps an operation's memory reserved until its callback starts, which also bounds the number of
   * undelivered results.
   */
  private final class MemoryTrackingCallback implements SessionOperation.Callback, Runnable {
    private final SessionOperation.Callback callback;
    private final int size;
    private final int queueIndex;
    private final boolean isCommand;
    private final long callerTaskId = callbacks.currentTaskId();
    private @Nullable ByteBuffer reply;
    private long position;

    MemoryTrackingCallback(SessionOperation operation, int queueIndex) {
      this.callback = operation.callback();
      this.size = OperationMemoryLimiter.sizeOf(operation);
      this.queueIndex = queueIndex;
      this.isCommand = operation.kind() == OperationKind.COMMAND;
      adjustPendingFromCallbacks(1);
    }

    /**
     * Adjusts the number of pending operations that callbacks have submitted, if this is such an
     * operation.
     */
    private void adjustPendingFromCallbacks(int delta) {
      if (callerTaskId != 0) {
        pendingFromCallbacks.addAndGet(delta);
      }
    }

    @Override
    public void onReply(ByteBuffer reply, long position) {
      boolean isDropping = replyMemory.isDropping() && !callbacks.isCallerRunning(callerTaskId);
      if (isDropping && ReplyMemoryLimiter.isLarge(reply.remaining())) {
        onFailure(ErrorCode.REQUEST_TIMED_OUT, isCommand, ReplyMemoryLimiter.DROP_REASON);
        return;
      }
      adjustPendingFromCallbacks(-1);
      replyMemory.add(reply.remaining());
      // While replies are being dropped, copy this one. A view would keep the whole response in
      // memory, including the dropped replies.
      this.reply = isDropping ? LengthPrefixedList.copyOf(reply) : reply;
      this.position = position;
      callbacks.add(this, callback.delivery(), callerTaskId);
    }

    @Override
    public boolean isAbandoned() {
      return callback.isAbandoned();
    }

    @Override
    public void run() {
      ByteBuffer storedReply =
          requireNonNull(reply, "this task is scheduled only after the reply is stored");
      operationMemory.add(queueIndex, -size);
      replyMemory.remove(storedReply.remaining());
      callback.onReply(storedReply, position);
    }

    @Override
    public void onFailure(ErrorCode error, boolean outcomeUnknown, String reason) {
      adjustPendingFromCallbacks(-1);
      Runnable fail =
          () -> {
            operationMemory.add(queueIndex, -size);
            callback.onFailure(error, outcomeUnknown, nodes.explain(error, reason));
          };
      callbacks.add(fail, callback.delivery(), callerTaskId);
    }
  }

  private final class SessionActor extends AbstractBehavior<Object> implements SessionCore.Port {
    private final TimerScheduler<Object> timers;
    private final String topic;
    private final SessionCore core;
    private final PreciseTimer<Object> pacingTimer;

    private final long originNanos = System.nanoTime();
    private Map<Integer, String> brokerAddresses = Map.of();

    /** The delay of the scheduled tick, or null if none is scheduled. */
    private @Nullable Duration scheduledTickDelay;

    SessionActor(
        ActorContext<Object> context, TimerScheduler<Object> timers, SessionCore.Setup setup) {
      super(context);
      this.timers = timers;
      this.pacingTimer = new PreciseTimer<>(context.getSelf(), new Wake());
      this.topic = setup.topic();
      this.core = new SessionCore(setup, this);
    }

    @Override
    public Receive<Object> createReceive() {
      return newReceiveBuilder()
          .onMessage(ReplicaMessage.Reply.class, this::onReply)
          .onMessage(Wake.class, wake -> flush())
          .onMessage(Tick.class, this::onTick)
          .onMessage(TopicDescribed.class, this::onTopicDescribed)
          .onMessage(Stop.class, stop -> Behaviors.stopped())
          .onSignal(PostStop.class, this::onPostStop)
          .build();
    }

    private Behavior<Object> onReply(ReplicaMessage.Reply reply) {
      core.handleResponse(reply.requestId(), (SessionResponse) reply.response(), now());
      return flush();
    }

    private Behavior<Object> onTick(Tick tick) {
      scheduledTickDelay = null;
      if (pendingFromCallbacks.get() > 0) {
        replyMemory.tick();
      }

      if (nodes.isRestoring()) {
        core.extendTimeoutsDuringRestore(now());
      }
      core.handleTimePassed(now());
      return flush();
    }

    private Behavior<Object> onTopicDescribed(TopicDescribed described) {
      if (described.error() == ErrorCode.NONE) {
        brokerAddresses = described.brokers();
      }
      core.handleMetadata(
          new SessionCore.MetadataResponse(
              described.error(),
              described.topicId(),
              described.maxBatchBytes(),
              described.partitions()),
          now());
      return flush();
    }

    private Behavior<Object> onPostStop(PostStop signal) {
      operationMemory.close();
      replyMemory.close();
      core.failAll(ErrorCode.CLIENT_CLOSED, CLOSED_REASON);
      queue.close();
      callbacks.deliver();
      stopped.complete(Done.done());
      return this;
    }

    /**
     * Passes newly submitted operations to the core, lets the core send, delivers the results, and
     * schedules the timers.
     */
    private Behavior<Object> flush() {
      long now = now();
      if (queue.drain(MAX_OPERATIONS_PER_DRAIN, operation -> core.submit(operation, now))) {
        getContext().getSelf().tell(new Wake());
      }
      operationMemory.updateAccount();
      core.setPaused(replyMemory.shouldPauseSending());
      core.flush(now);
      if (core.wouldQueueAnyCommand()) {
        queue.deferUntilNextDrain();
      }
      callbacks.deliver();
      pacingTimer.scheduleBy(core.nextDeadline(), now);
      Duration tickDelay = operationMemory.isEmpty() ? IDLE_TICK_INTERVAL : TICK_INTERVAL;
      if (scheduledTickDelay == null || tickDelay.compareTo(scheduledTickDelay) < 0) {
        scheduledTickDelay = tickDelay;
        timers.startSingleTimer(new Tick(), tickDelay);
      }
      return this;
    }

    @Override
    public void send(int broker, long requestId, SessionRequest request) {
      nodes.tellReplica(
          brokerAddresses.get(broker),
          new ReplicaMessage.Ask(requestId, request, getContext().getSelf().narrow()));
    }

    @Override
    public void requestMetadata() {
      nodes.describe(topic, getContext().getSelf().narrow());
    }

    @Override
    public void updateSeenOffset(int partition, int partitionCount, long position) {
      if (seenOffsets.length() != partitionCount) {
        seenOffsets = new AtomicLongArray(partitionCount);
      }
      seenOffsets.set(partition, position);
    }

    private long now() {
      return System.nanoTime() - originNanos;
    }
  }
}
