package io.tidemark.client;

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
import io.tidemark.client.internal.core.producer.TransactionCore;
import io.tidemark.client.internal.core.producer.TransactionEffect;
import io.tidemark.client.internal.transport.ClusterNodes;
import io.tidemark.internal.protocol.Response;
import io.tidemark.internal.protocol.TransactionalProducer;
import io.tidemark.internal.protocol.replica.TransactionRequest;
import io.tidemark.internal.wire.BrokerMessage;
import io.tidemark.internal.wire.BrokerMessage.GroupAnswered;
import io.tidemark.internal.wire.BrokerMessage.TopicDescribed;
import io.tidemark.internal.wire.ReplicaMessage;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;

/**
 * Connects one transactional producer to the transaction and group coordinators. This actor
 * performs the messaging and timers for {@link TransactionCore}, which decides how to begin, commit
 * and abort transactions.
 */
final class TransactionActor extends AbstractBehavior<TransactionActor.Command> {
  sealed interface Command extends DeadLetterSuppression {}

  /** Begins, commits or aborts a transaction. The sender must wait for the result before it sends the next operation. */
  record Call(
      BiFunction<TransactionCore, Long, List<TransactionEffect>> input,
      CompletableFuture<TransactionEffect> result)
      implements Command {}

  record Close() implements Command {}

  private record Described(TopicDescribed topic) implements Command {}

  private record Answered(long requestId, Response response) implements Command {}

  private record Tick() implements Command {}

  private static final Duration TICK = Duration.ofMillis(50);

  private final TimerScheduler<Command> timers;
  private final CompletableFuture<Void> stopped;
  private final ClusterNodes nodes;
  private final TransactionCore core;

  private final ActorRef<TopicDescribed> descriptions;
  private final ActorRef<ReplicaMessage.Reply> replies;
  private final ActorRef<GroupAnswered> groupAnswers;
  private final Map<Integer, String> brokers = new HashMap<>();
  private final long origin = System.nanoTime();
  private @Nullable CompletableFuture<TransactionEffect> result;
  private boolean ticking;

  private TransactionActor(
      ActorContext<Command> context,
      TimerScheduler<Command> timers,
      ProducerSettings<?, ?> settings,
      CompletableFuture<Void> stopped) {
    super(context);
    this.timers = timers;
    this.stopped = stopped;
    this.nodes = settings.client().nodes();
    TransactionalProducer unknown =
        new TransactionalProducer(settings.transactionalId(), /* producerId= */ -1, /* epoch= */ (short) -1, /* legacy= */ false);
    String owner =
        "the producer in process %s of %s"
            .formatted(ProcessHandle.current().pid(), context.getSystem().address());
    this.core =
        new TransactionCore(
            new TransactionRequest.InitProducer(
                unknown, settings.transactionTimeoutMs(), settings.client().newInstance(), owner),
            settings.core());

    this.descriptions = context.messageAdapter(TopicDescribed.class, Described::new);
    this.replies =
        context.messageAdapter(
            ReplicaMessage.Reply.class, it -> new Answered(it.requestId(), it.response()));
    this.groupAnswers =
        context.messageAdapter(
            GroupAnswered.class, it -> new Answered(it.requestId(), it.response()));
    onTick(new Tick());
  }

  static Behavior<Command> create(
      ProducerSettings<?, ?> settings, CompletableFuture<Void> stopped) {
    return Behaviors.setup(
        context ->
            Behaviors.withTimers(
                timers -> new TransactionActor(context, timers, settings, stopped)));
  }

  @Override
  public Receive<Command> createReceive() {
    return newReceiveBuilder()
        .onMessage(Call.class, this::onCall)
        .onMessage(
            Answered.class, it -> perform(core.answered(it.requestId(), it.response(), now())))
        .onMessage(Tick.class, this::onTick)
        .onMessage(Described.class, this::onDescribed)
        .onMessage(Close.class, close -> Behaviors.stopped())
        .onSignal(PostStop.class, this::onPostStop)
        .build();
  }

  private Behavior<Command> onCall(Call call) {
    result = call.result();
    return perform(call.input().apply(core, now()));
  }

  private Behavior<Command> onTick(Tick tick) {
    ticking = false;

    return perform(core.timePassed(now()));
  }

  private Behavior<Command> onDescribed(Described described) {
    TopicDescribed topic = described.topic();
    brokers.putAll(topic.brokers());

    return perform(core.described(topic.topic(), topic.topicId(), topic.partitions(), now()));
  }

  private Behavior<Command> onPostStop(PostStop signal) {
    stopped.complete(null);
    return this;
  }

  private Behavior<Command> perform(List<TransactionEffect> effects) {
    effects.forEach(this::perform);
    if (!ticking && !core.isIdle()) {
      ticking = true;
      timers.startSingleTimer(new Tick(), TICK);
    }
    return this;
  }

  private void perform(TransactionEffect effect) {
    if (effect instanceof TransactionEffect.AskCoordinator ask) {
      nodes.tellReplica(
          brokers.get(ask.broker()),
          new ReplicaMessage.Ask(ask.requestId(), ask.request(), replies));
    } else if (effect instanceof TransactionEffect.AskGroup ask) {
      String address = requireNonNull(brokers.get(ask.broker()), "metadata that names a leader also has its address");
nodes.tell(address,
          new BrokerMessage.AskGroup(ask.requestId(), ask.request(), groupAnswers));
    } else if (effect instanceof TransactionEffect.AskTopic ask) {
      nodes.describe(ask.topic(), descriptions);

    } else if (effect instanceof TransactionEffect.Result) {
      requireNonNull(result, "the core reports results only for requested operations").complete(effect);
    } else {
      throw new IllegalArgumentException("unknown effect " + effect);
    }
  }

  private long now() {
    return System.nanoTime() - origin;
  }
}
