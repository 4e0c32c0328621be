package io.tidemark.client;

import static io.tidemark.internal.time.Deadlines.NEVER;
import static java.util.Objects.requireNonNull;

import akka.Done;
import akka.actor.typed.ActorRef;
import akka.actor.typed.Behavior;
import akka.actor.typed.PostStop;
import akka.actor.typed.javadsl.AbstractBehavior;
import akka.actor.typed.javadsl.ActorContext;
import akka.actor.typed.javadsl.Behaviors;
import akka.actor.typed.javadsl.Receive;
import akka.actor.typed.javadsl.TimerScheduler;
import io.tidemark.client.internal.core.consumer.ReaderCore;
import io.tidemark.client.internal.core.consumer.ReaderEffect;
import io.tidemark.client.internal.transport.ClusterNodes;
import io.tidemark.common.ErrorCode;
import io.tidemark.common.IsolationLevel;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.controller.ControllerRequest.ConfirmForeignEpoch;
import io.tidemark.internal.protocol.metadata.PartitionState;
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
 * timeouts. {@link ReaderCore} decides which replica to ask and when to retry.
 */
final class ReaderActor extends AbstractBehavior<ReaderActor.Command> {

  sealed interface Command {}

  /** A request to the reader. Requests are handled one after the other. */
  sealed interface Call extends Command {
    CompletableFuture<?> result();

    /** Returns the request's timeout, or null if it may wait indefinitely. */
    @Nullable Duration timeout();
  }

  /** Reads the next batches from an offset on. */
  record Read(
      long offset,
      int lastEpoch,
      int maxBytes,
      @Nullable Duration timeout,
      CompletableFuture<FetchResult> result)
      implements Call {}

  /** A fetch response, with the broker that sent it and the ID of the topic that was read. */
  record FetchResult(FetchResponse response, int broker, UUID topicId) {}

  /** Looks up the earliest offset, the latest offset, or the offset for a timestamp. */
  record Find(
      Position position, long timestamp, @Nullable Duration timeout, CompletableFuture<Long> result)
      implements Call {}

  record DeleteBefore(long offset, @Nullable Duration timeout, CompletableFuture<Long> result)
      implements Call {}

  record Close() implements Command {}

  private record Described(TopicDescribed topic) implements Command {}

  private record Answered(ReplicaMessage.Reply reply) implements Command {}

  private record EpochChecked(ControllerAnswered answer) implements Command {}

  private record Tick() implements Command {}

  /**
   * A request in the reader's queue.
   *
   * @param expiresAt deadline on the clock of {@link #now}
   */
  private record Waiting(Call call, long expiresAt) {}

  private static final Duration TICK = Duration.ofMillis(50);
  private static final int MAX_CALLS = 1_000;

  private final String topic;
  private final int partition;
  private final @Nullable UUID onlyTopic;
  private final ClusterNodes nodes;
  private final TimerScheduler<Command> timers;
  private final ReaderCore core;

  private final ActorRef<TopicDescribed> descriptions;
  private final ActorRef<ReplicaMessage.Reply> answers;
  private final ActorRef<ControllerAnswered> epochChecks;
  private final long origin = System.nanoTime();
  private Map<Integer, String> brokers = Map.of();

  /** The pending requests in order of arrival. The core is working on the first one. */
  private final Deque<Waiting> calls = new ArrayDeque<>();

  private final CompletableFuture<Done> ended;
  private @Nullable UUID topicId;

  private boolean ticking;

  private ReaderActor(ActorContext<Command> context, TimerScheduler<Command> timers, Setup setup) {
    super(context);
    context.setLoggerName(ReaderActor.class);
    this.topic = setup.topic();
    this.partition = setup.partition();
    this.onlyTopic = setup.source().onlyTopic();
    this.nodes = setup.nodes();
    this.ended = setup.ended();
    this.timers = timers;
    this.core = new ReaderCore(partition, setup.source().onlyBroker(), setup.source().rack());
    core.setIsolation(setup.source().isolation());

    this.descriptions = context.messageAdapter(TopicDescribed.class, Described::new);
    this.answers = context.messageAdapter(ReplicaMessage.Reply.class, Answered::new);
    this.epochChecks = context.messageAdapter(ControllerAnswered.class, EpochChecked::new);
  }

  /**
   * The replica to read from.
   *
   * @param onlyBroker the broker to read from; −1 for the leader or the replica that it proposes
   * @param rack the reader's rack; empty to read only from the leader
   * @param onlyTopic the ID of the topic to read; null for whichever has the name
   */
  record Source(int onlyBroker, String rack, IsolationLevel isolation, @Nullable UUID onlyTopic) {
    Source(int onlyBroker, String rack, IsolationLevel isolation) {
      this(onlyBroker, rack, isolation, null);
    }

    Source(int onlyBroker, String rack) {
      this(onlyBroker, rack, IsolationLevel.READ_UNCOMMITTED);
    }
  }

  /**
   * Says which partition the actor reads, and how it reaches the brokers.
   *
   * @param ended completes when the actor stops
   */
  record Setup(
      String topic,
      int partition,
      Source source,
      ClusterNodes nodes,
      CompletableFuture<Done> ended) {}

  static Behavior<Command> create(Setup setup) {
    return Behaviors.setup(
        context -> Behaviors.withTimers(timers -> new ReaderActor(context, timers, setup)));
  }

  @Override
  public Receive<Command> createReceive() {
    return newReceiveBuilder()
        .onMessage(Call.class, this::onCall)
        .onMessage(Answered.class, this::onAnswered)
        .onMessage(Described.class, this::onDescribed)
        .onMessage(EpochChecked.class, this::onEpochChecked)
        .onMessage(Tick.class, this::onTick)
        .onMessage(Close.class, close -> Behaviors.stopped())
        .onSignal(PostStop.class, this::onPostStop)
        .build();
  }

  private Behavior<Command> onCall(Call call) {
    if (calls.size() >= MAX_CALLS) {
      String reason = MAX_CALLS + " requests of this reader are already waiting; try again later";
      call.result()
          .completeExceptionally(new ReadException(ErrorCode.OVERLOADED, topic, partition, reason));
      return this;
    }
    Duration timeout = call.timeout();
    calls.add(new Waiting(call, timeout == null ? NEVER : now() + timeout.toNanos()));
    return calls.size() == 1 ? perform(begin(call)) : this;
  }

  /** Passes a request to the core, together with the newest leader epoch that any reader of this client has seen for the partition. */
  private List<ReaderEffect> begin(Call call) {
    if (topicId != null) {
      core.notBefore(nodes.epochs().seen(new PartitionId(topicId, partition), -1));
    }
    if (call instanceof Read read) {
      return core.read(read.offset(), read.lastEpoch(), read.maxBytes(), now());
    } else if (call instanceof Find find) {
      return core.find(find.position(), find.timestamp(), now());
    } else if (call instanceof DeleteBefore delete) {
      return core.deleteBefore(delete.offset(), now());
    }
    throw new IllegalArgumentException("unknown call " + call);
  }

  private Behavior<Command> onAnswered(Answered answered) {
    ReplicaMessage.Reply reply = answered.reply();
    return perform(core.answered(reply.requestId(), reply.response(), now()));
  }

  private Behavior<Command> onEpochChecked(EpochChecked checked) {
    ControllerAnswered answer = checked.answer();
    return perform(core.controllerAnswered(answer.requestId(), answer.response().error(), now()));
  }

  private Behavior<Command> onDescribed(Described described) {
    TopicDescribed found = described.topic();
    if (found.error() != ErrorCode.NONE) {
      core.cancelRead();
      while (!calls.isEmpty()) {
        fail(new ReadException(found.error(), topic, partition, TopicException.NOT_AUTHORIZED));
      }
      return this;
    }
    brokers = found.brokers();
    UUID describedId = found.topicId();
if (describedId == null || found.partitions().size() <= partition || (onlyTopic != null && !onlyTopic.equals(describedId))) {
      return perform(core.described(null, null, now()));
    }
    core.topicIs(describedId); topicId = describedId;
    PartitionState state = found.partitions().get(partition);
    int known = Math.max(core.leastEpoch(), state.leaderEpoch());
    core.notBefore(nodes.epochs().seen(new PartitionId(topicId, partition), known));
    return perform(core.described(topicId, state, now()));
  }

  private Behavior<Command> onTick(Tick tick) {
    ticking = false;
    expireOverdue(now());

    return perform(core.timePassed(now()));
  }

  /** Fails the requests whose deadlines have passed, and cancels the core's current request if it is among them. */
  private void expireOverdue(long now) {
    Waiting first = calls.peek();
    for (Waiting waiting : List.copyOf(calls)) {
      if (now >= waiting.expiresAt()) {
        calls.remove(waiting);
        ReaderEffect.ReadError lastFailure = core.lastFailure();
        String reason =
            "no answer within " + waiting.call().timeout() + ": " + lastFailure.reason();
        waiting
            .call()
            .result()
            .completeExceptionally(
                new ReadException(lastFailure.error(), topic, partition, reason));
      }
    }
    if (first != null && calls.peek() != first) {
      core.cancelRead();
    }
  }

  /** Executes the core's effects, and then starts the next queued request if the core is idle. */
  private Behavior<Command> perform(List<ReaderEffect> effects) {
    for (ReaderEffect effect : effects) {
      perform(effect);
    }
    if (core.isIdle() && !calls.isEmpty()) {
      return perform(begin(calls.peek().call()));
    }
    if (!ticking && !core.isIdle()) {
      ticking = true;
      timers.startSingleTimer(new Tick(), TICK);
    }
    return this;
  }

  private void perform(ReaderEffect effect) {
    if (effect instanceof ReaderEffect.Send send) {
      nodes.tellReplica(
          brokers.get(send.broker()),
          new ReplicaMessage.Ask(send.requestId(), send.request(), answers));
    } else if (effect instanceof ReaderEffect.AskTopic ask && ask.routine()) {
      nodes.describeShared(topic, descriptions);
    } else if (effect instanceof ReaderEffect.AskTopic) {
      nodes.describe(topic, descriptions);
    } else if (effect instanceof ReaderEffect.AskController ask) {
      var request = new ConfirmForeignEpoch(topic, ask.partition(), ask.leaderEpoch());
      nodes.sendToAny(new AskController(ask.requestId(), request, epochChecks));
    } else if (effect instanceof ReaderEffect.Deliver deliver) {
      ((Read) calls.remove().call())
          .result()
          .complete(new FetchResult(deliver.response(), deliver.broker(), requireNonNull(topicId, "metadata arrives before the first fetch")));
    } else if (effect instanceof ReaderEffect.DeliverOffset deliver) {
      Call call = calls.remove().call();
      if (call instanceof Find find) {
        find.result().complete(deliver.offset());
      } else if (call instanceof DeleteBefore delete) {
        delete.result().complete(deliver.offset());
      } else {
        throw new IllegalStateException("an offset does not answer " + call);
      }
    } else if (effect instanceof ReaderEffect.OutOfRange outOfRange) {
      fail(new OffsetOutOfRangeException(topic, partition, outOfRange.offset()));
    } else if (effect instanceof ReaderEffect.ForeignOffset foreign) {
      fail(new OffsetOutOfRangeException(topic, partition, foreign));
    } else if (effect instanceof ReaderEffect.Truncated truncated) {
      fail(new LogTruncationException(new TopicPartition(topic, partition), truncated));
    } else if (effect instanceof ReaderEffect.Rejected refused) {
      fail(
          refused.error() == ErrorCode.UNKNOWN_TOPIC_OR_PARTITION
              ? new ReadException(refused.error(), topic, partition, core.lastFailure().reason())
              : new ReadException(refused.error(), topic, partition));
    } else if (effect instanceof ReaderEffect.ReportError complaint) {
      EscapingLogger.of(getContext().getLog())
          .warn(
              "Cannot read {}-{}: {}: {}; the reader keeps trying",
              topic,
              partition,
              complaint.lastFailure().error(),
              complaint.lastFailure().reason());
    } else {
      throw new IllegalArgumentException("unknown effect " + effect);
    }
  }

  private void fail(RuntimeException failure) {
    calls.remove().call().result().completeExceptionally(failure);
  }

  private Behavior<Command> onPostStop(PostStop signal) {
    ended.complete(Done.getInstance());
    return this;
  }

  private long now() {
    return System.nanoTime() - origin;
  }
}
