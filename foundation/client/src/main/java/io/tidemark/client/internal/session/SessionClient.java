package io.tidemark.client.internal.session;

import org.jspecify.annotations.Nullable;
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
  private static final int MAX_SUBMITTED = 4_096;

  private static final Duration TICK = Duration.ofMillis(20);
  private static final Duration IDLE_TICK = Duration.ofSeconds(1);
  private static final String ENDED =
      "the client was stopped or has failed, or its actor system is terminated or shutting down";

  private record Wake() implements DeadLetterSuppression {}

  private record Stop() implements DeadLetterSuppression {}

  private record Tick() implements DeadLetterSuppression {}

  private final SubmissionQueue<SessionOperation> queue = new SubmissionQueue<>(this::reject);
  private final OperationMemoryLimiter waiting;
  private final ReplyMemoryLimiter replies;

  /**
   * The number of pending operations that were submitted from the callback pool. A blocked
   * callback may be waiting for one of them.
   */
  private final AtomicInteger nested = new AtomicInteger();

  private final CallbackBatcher results;
  private final ActorRef<Object> actor;
  private volatile AtomicLongArray positions = new AtomicLongArray(0);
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
    MemoryBudget memory = MemoryBudgetExtension.of(system);
    boolean isJournal = TopicName.isOfJournal(topic);
    this.waiting = new OperationMemoryLimiter(memory.open(MemoryCategory.WRITES, topic), isJournal);
    this.replies = new ReplyMemoryLimiter(memory.open(MemoryCategory.READS, topic));
    this.results = new CallbackBatcher(ApplicationDispatcher.pool(system));
    this.actor =
        system.systemActorOf(
            ActorFailurePolicy.FAIL_NODE.supervise(
                Behaviors.setup(
                    context ->
                        Behaviors.withTimers(
                            timers -> new SessionActor(context, timers, nodes, setup)))),
            "tidemark-session-" + UUID.randomUUID(),
            // The journal's callbacks run in this actor, and must not hold up replication.
            isJournal ? Props.empty() : DispatcherSelector.fromConfig("tidemark.dispatcher"));
  }

  /**
   * Submits a command or query. The commands that one thread submits to one partition run in that
   * order.
   */
  public void call(SessionOperation call) {
    int waitsIn = waiting.queueOf(call, positions.length());
    String refusal = waiting.refusal(call, waitsIn);
    if (refusal != null) {
      call.callback().failed(ErrorCode.OVERLOADED, false, refusal);
      return;
    }
    waiting.add(waitsIn, OperationMemoryLimiter.sizeOf(call));
    if (queue.add(call.with(new MemoryTrackingCallback(call, waitsIn)))) {
      Uninterruptibly.tell(actor, new Wake());
    }
  }

  /**
   * Returns the offset below which the replies to this client have reflected all records of the
   * partition, or 0 if there was no reply yet.
   */
  public long position(IntUnaryOperator partitionOf) {
    AtomicLongArray known = positions;
    return known.length() == 0 ? 0 : known.get(partitionOf.applyAsInt(known.length()));
  }

  /** Fails all pending and later operations, and completes when the actor has stopped. */
  public CompletionStage<Done> stop() {
    Uninterruptibly.tell(actor, new Stop());
    return stopped.copy();
  }

  private void reject(SessionOperation call) {
    call.callback().failed(ErrorCode.CLIENT_CLOSED, false, ENDED);
    results.deliver();
  }

  /**
   * Keeps an operation's memory reserved until its callback starts, which also bounds the number of
   * undelivered results.
   */
  private final class MemoryTrackingCallback implements SessionOperation.Callback, Runnable {
    private final SessionOperation.Callback callback;
    private final int size;
    private final int waitsIn;
    private final boolean isCommand;
    private final long caller = results.caller();
    private @Nullable ByteBuffer reply;
    private long position;

    MemoryTrackingCallback(SessionOperation call, int waitsIn) {
      this.callback = call.callback();
      this.size = OperationMemoryLimiter.sizeOf(call);
      this.waitsIn = waitsIn;
      this.isCommand = call.kind() == OperationKind.COMMAND;
      countNested(1);
    }

    /** Adjusts the number of pending operations that callbacks have submitted, if this is such an operation. */
    private void countNested(int change) {
      if (caller != 0) {
        nested.addAndGet(change);
      }
    }

    @Override
    public void replied(ByteBuffer reply, long position) {
      boolean isDropping = replies.isDropping() && !results.isAwaited(caller);
      if (isDropping && ReplyMemoryLimiter.isLarge(reply.remaining())) {
        failed(ErrorCode.REQUEST_TIMED_OUT, isCommand, ReplyMemoryLimiter.REASON);
        return;
      }
      countNested(-1);
      replies.add(reply.remaining());
      // While replies are being dropped, copy this one. A view would keep the whole response in
      // memory, including the dropped replies.
      this.reply = isDropping ? LengthPrefixedList.copyOf(reply) : reply;
      this.position = position;
      results.add(this, callback.delivery(), caller);
    }

    @Override
    public boolean isAbandoned() {
      return callback.isAbandoned();
    }

    @Override
    public void run() { ByteBuffer storedReply = requireNonNull(reply, "this task is scheduled only after the reply is stored");
      waiting.add(waitsIn, -size);
      replies.remove(storedReply.remaining()); callback.replied(storedReply, position);
    }

    @Override
    public void failed(ErrorCode error, boolean outcomeUnknown, String reason) {
      countNested(-1);
      Runnable fail =
          () -> {
            waiting.add(waitsIn, -size);
            callback.failed(error, outcomeUnknown, reason);
          };
      results.add(fail, callback.delivery(), caller);
    }
  }

  private final class SessionActor extends AbstractBehavior<Object> implements SessionCore.Port {
    private final TimerScheduler<Object> timers;
    private final ClusterNodes nodes;
    private final String topic;
    private final SessionCore core;
    private final PreciseTimer<Object> deadline;

    private final long origin = System.nanoTime();
    private Map<Integer, String> brokers = Map.of();

    /** The delay of the scheduled tick, or null if none is scheduled. */
    private @Nullable Duration tick;

    SessionActor(
        ActorContext<Object> context,
        TimerScheduler<Object> timers,
        ClusterNodes nodes,
        SessionCore.Setup setup) {
      super(context);
      this.timers = timers;
      this.deadline = new PreciseTimer<>(context.getSelf(), new Wake());
      this.nodes = nodes;
      this.topic = setup.topic();
      this.core = new SessionCore(setup, this);
    }

    @Override
    public Receive<Object> createReceive() {
      return newReceiveBuilder()
          .onMessage(ReplicaMessage.Reply.class, this::onReply)
          .onMessage(Wake.class, wake -> flush())
          .onMessage(Tick.class, this::onTick)
          .onMessage(TopicDescribed.class, this::onDescribed)
          .onMessage(Stop.class, stop -> Behaviors.stopped())
          .onSignal(PostStop.class, this::onPostStop)
          .build();
    }

    private Behavior<Object> onReply(ReplicaMessage.Reply reply) {
      core.answered(reply.requestId(), (SessionResponse) reply.response(), now());
      return flush();
    }

    private Behavior<Object> onTick(Tick due) {
      tick = null;
      if (nested.get() > 0) {
        replies.tick();
      }

      if (nodes.isRestoring()) {
        core.restoring(now());
      }
      core.timePassed(now());
      return flush();
    }

    private Behavior<Object> onDescribed(TopicDescribed described) {
      if (described.error() == ErrorCode.NONE) {
        brokers = described.brokers();
      }
      core.described(
          new SessionCore.Described(
              described.error(),
              described.topicId(),
              described.maxBatchBytes(),
              described.partitions()),
          now());
      return flush();
    }

    private Behavior<Object> onPostStop(PostStop signal) {
      waiting.close();
      replies.close();
      core.failAll(ErrorCode.CLIENT_CLOSED, ENDED);
      queue.close();
      results.deliver();
      stopped.complete(Done.done());
      return this;
    }

    /** Passes newly submitted operations to the core, lets the core send, delivers the results, and schedules the timers. */
    private Behavior<Object> flush() {
      long now = now();
      if (queue.take(MAX_SUBMITTED, call -> core.submit(call, now))) {
        getContext().getSelf().tell(new Wake());
      }
      waiting.updateAccount();
      core.setPaused(replies.pausesCalls());
      core.flush(now);
      results.deliver();
      deadline.scheduleBy(core.nextDeadline(), now);
      Duration wanted = waiting.isEmpty() ? IDLE_TICK : TICK;
      if (tick == null || wanted.compareTo(tick) < 0) {
        tick = wanted;
        timers.startSingleTimer(new Tick(), wanted);
      }
      return this;
    }

    @Override
    public void send(int broker, long requestId, SessionRequest request) {
      nodes.tellReplica(
          brokers.get(broker),
          new ReplicaMessage.Ask(requestId, request, getContext().getSelf().narrow()));
    }

    @Override
    public void describe() {
      nodes.describe(topic, getContext().getSelf().narrow());
    }

    @Override
    public void seen(int partition, int partitions, long position) {
      if (positions.length() != partitions) {
        positions = new AtomicLongArray(partitions);
      }
      positions.set(partition, position);
    }

    private long now() {
      return System.nanoTime() - origin;
    }
  }
}
