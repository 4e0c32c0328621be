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
import io.tidemark.common.ErrorCode;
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

  /**
   * Begins, commits or aborts a transaction. The sender must wait for the result before it sends
   * the next operation.
   */
  record RunOperation(
      BiFunction<TransactionCore, Long, List<TransactionEffect>> operation,
      CompletableFuture<TransactionEffect> result)
      implements Command {}

  record Close() implements Command {}

  private record MetadataReceived(TopicDescribed topic) implements Command {}

  private record ResponseReceived(long requestId, Response response) implements Command {}

  private record Tick() implements Command {}

  private static final Duration TICK_INTERVAL = Duration.ofMillis(50);

  private final TimerScheduler<Command> timers;
  private final CompletableFuture<Void> stopped;
  private final ClusterNodes nodes;
  private final TransactionCore core;

  private final ActorRef<TopicDescribed> metadataAdapter;
  private final ActorRef<ReplicaMessage.Reply> transactionResponseAdapter;
  private final ActorRef<GroupAnswered> groupResponseAdapter;
  private final Map<Integer, String> brokerAddresses = new HashMap<>();
  private final long originNanos = System.nanoTime();
  private @Nullable CompletableFuture<TransactionEffect> result;
  private boolean isTickScheduled;

  private TransactionActor(
      ActorContext<Command> context,
      TimerScheduler<Command> timers,
      ProducerSettings<?, ?> settings,
      CompletableFuture<Void> stopped) {
    super(context);
    this.timers = timers;
    this.stopped = stopped;
    this.nodes = settings.client().nodes();
    TransactionalProducer uninitializedProducer =
        new TransactionalProducer(
            settings.validated().transactionalId(),
            /* producerId= */ -1,
            /* epoch= */ (short) -1,
            /* legacy= */ false);
    String owner =
        "the producer in process %s of %s"
            .formatted(ProcessHandle.current().pid(), context.getSystem().address());
    this.core =
        new TransactionCore(
            new TransactionRequest.InitProducer(
                uninitializedProducer,
                settings.validated().transactionTimeoutMs(),
                settings.client().newInstanceId(),
                owner),
            settings.validated().core());

    this.metadataAdapter = context.messageAdapter(TopicDescribed.class, MetadataReceived::new);
    this.transactionResponseAdapter =
        context.messageAdapter(
            ReplicaMessage.Reply.class, it -> new ResponseReceived(it.requestId(), it.response()));
    this.groupResponseAdapter =
        context.messageAdapter(
            GroupAnswered.class, it -> new ResponseReceived(it.requestId(), it.response()));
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
        .onMessage(RunOperation.class, this::onRunOperation)
        .onMessage(
            ResponseReceived.class,
            it -> execute(core.handleResponse(it.requestId(), it.response(), now())))
        .onMessage(Tick.class, this::onTick)
        .onMessage(MetadataReceived.class, this::onMetadataReceived)
        .onMessage(Close.class, close -> Behaviors.stopped())
        .onSignal(PostStop.class, this::onPostStop)
        .build();
  }

  private Behavior<Command> onRunOperation(RunOperation command) {
    result = command.result();
    return execute(command.operation().apply(core, now()));
  }

  private Behavior<Command> onTick(Tick tick) {
    isTickScheduled = false;

    return execute(core.handleTimePassed(now()));
  }

  private Behavior<Command> onMetadataReceived(MetadataReceived described) {
    TopicDescribed topic = described.topic();
    String name = requireNonNull(topic.topic(), "this actor names a topic in every request");
    if (topic.error() == ErrorCode.SERVICES_MISSING) {
      return execute(core.handleMissingCoordinators(topic.error(), topic.explainError(), now()));
    }
    brokerAddresses.putAll(topic.brokers());
    return execute(core.handleMetadata(name, topic.topicId(), topic.partitions(), now()));
  }

  private Behavior<Command> onPostStop(PostStop signal) {
    stopped.complete(null);
    return this;
  }

  private Behavior<Command> execute(List<TransactionEffect> effects) {
    effects.forEach(this::execute);
    if (!isTickScheduled && !core.isIdle()) {
      isTickScheduled = true;
      timers.startSingleTimer(new Tick(), TICK_INTERVAL);
    }
    return this;
  }

  private void execute(TransactionEffect effect) {
    switch (effect) {
      case TransactionEffect.SendTransactionRequest send ->
          nodes.tellReplica(
              brokerAddresses.get(send.broker()),
              new ReplicaMessage.Ask(send.requestId(), send.request(), transactionResponseAdapter));
      case TransactionEffect.SendGroupRequest send -> {
        String address = brokerAddresses.get(send.broker());
        // Without an address, the request counts as lost, and the core retries it after its
        // timeout.
        if (address != null) {
          nodes.tell(
              address,
              new BrokerMessage.AskGroup(send.requestId(), send.request(), groupResponseAdapter));
        }
      }
      case TransactionEffect.RequestMetadata send -> nodes.describe(send.topic(), metadataAdapter);
      case TransactionEffect.Result _ ->
          requireNonNull(result, "the core reports results only for requested operations")
              .complete(effect);
    }
  }

  private long now() {
    return System.nanoTime() - originNanos;
  }
}
