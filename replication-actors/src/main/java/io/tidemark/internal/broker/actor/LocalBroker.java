package io.tidemark.internal.broker.actor;

import org.jspecify.annotations.Nullable;
import akka.actor.Cancellable;
import akka.actor.typed.ActorRef;
import akka.actor.typed.ActorSystem;
import akka.actor.typed.DispatcherSelector;
import akka.actor.typed.javadsl.AskPattern;
import io.tidemark.common.Acl.Operation;
import io.tidemark.common.ErrorCode;
import io.tidemark.common.IsolationLevel;
import io.tidemark.internal.broker.access.BrokerApi;
import io.tidemark.internal.broker.access.BrokerStatus;
import io.tidemark.internal.dispatch.ForeignStages;
import io.tidemark.internal.logging.NodeLoggerNames;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.metadata.TopicImage;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.RequiredPermission;
import io.tidemark.internal.protocol.TopicName;
import io.tidemark.internal.protocol.controller.ControllerRequest;
import io.tidemark.internal.protocol.controller.ControllerResponse;
import io.tidemark.internal.protocol.group.GroupRequest;
import io.tidemark.internal.protocol.group.GroupResponse;
import io.tidemark.internal.protocol.replica.ProduceRequest;
import io.tidemark.internal.protocol.replica.ProduceResponse;
import io.tidemark.internal.protocol.replica.ReplicaRequest;
import io.tidemark.internal.protocol.replica.ReplicaResponse;
import io.tidemark.internal.record.ProducerIds;
import io.tidemark.internal.replica.NewRecordWaiters.WakeUp;
import io.tidemark.internal.replica.actor.LocalReplicas;
import io.tidemark.internal.replica.actor.PartitionReplica.AwaitRecords;
import io.tidemark.internal.security.Caller;
import io.tidemark.internal.security.ProducerIdOwnership;
import io.tidemark.internal.security.RequestGate;
import io.tidemark.internal.text.EscapingLogger;
import io.tidemark.internal.wire.BrokerMessage;
import io.tidemark.internal.wire.BrokerMessage.DescribeReplica;
import io.tidemark.internal.wire.BrokerMessage.DescribeTopic;
import io.tidemark.internal.wire.BrokerMessage.TopicDescribed;
import io.tidemark.internal.wire.ReplicaMessage;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.slf4j.Logger;
import scala.concurrent.ExecutionContextExecutor;

/**
 * Implements {@link BrokerApi}, through which network listeners and management code reach the
 * broker in their own process. It checks the permissions of the client on whose behalf a request is
 * made, and forwards the request to the partition's replica or to the broker's actor.
 */
public final class LocalBroker implements BrokerApi {
  private static final Logger LOG = EscapingLogger.of(NodeLoggerNames.BROKER);

  private static final Duration DESCRIBE = Duration.ofSeconds(3);

  private final ActorSystem<?> system;

  /**
   * The dispatcher for timeouts and callbacks. The default dispatcher is avoided because the application may
   * block it.
   */
  private final ExecutionContextExecutor threads;

  private final Consumer<BrokerMessage> broker;
  private final LocalReplicas replicas;
  private final Supplier<MetadataImage> image;
  private final RequestGate gate;

  /**
   * @param broker receives the messages for the broker's actor
   * @param image returns the broker's current metadata
   */
  public LocalBroker(
      ActorSystem<?> system,
      Consumer<BrokerMessage> broker,
      LocalReplicas replicas,
      Supplier<MetadataImage> image,
      RequestGate gate) {
    this.system = system;
    this.threads =
        system.dispatchers().lookup(DispatcherSelector.fromConfig("tidemark.dispatcher"));
    this.broker = broker;
    this.replicas = replicas;
    this.image = image;
    this.gate = gate;
  }

  @Override
  public MetadataImage image() {
    return image.get();
  }

  @Override
  public int ledEpoch(PartitionId partition) {
    return replicas.ledEpoch(partition);
  }

  @Override
  public <A extends ReplicaResponse> void ask(
      Caller caller, ReplicaRequest<A> request, Consumer<A> answer) {
    gate.pass(
        caller,
        request,
        guarded(answer),
        counted -> replicas.ask(ProducerIdOwnership.signed(caller, request), counted));
  }

  @Override
  public int produce(Caller caller, ProduceRequest request, Consumer<ProduceResponse> answer) {
    int[] decompressed = {0};
    gate.pass(
        caller,
        request,
        guarded(answer),
        counted -> decompressed[0] = replicas.produce(request, counted));
    return decompressed[0];
  }

  @Override
  public void await(
      Map<PartitionId, Long> beyond,
      IsolationLevel isolation,
      Duration limit,
      Consumer<Optional<PartitionId>> ready) {
    AtomicBoolean isOver = new AtomicBoolean();
    Consumer<Optional<PartitionId>> woken = guarded(ready);
    Cancellable timer =
        system
            .scheduler()
            .scheduleOnce(limit, () -> once(isOver, () -> woken.accept(Optional.empty())), threads);
    beyond.forEach(
        (partition, offset) -> {
          Runnable wake =
              () ->
                  once(
                      isOver,
                      () -> {
                        // Otherwise the timer keeps the caller's callback in memory until it fires.
                        timer.cancel();
                        woken.accept(Optional.of(partition));
                      });
          ActorRef<ReplicaMessage> replica = replicas.find(partition);
          if (replica == null) {
            wake.run();
          } else {
            replica.tell(new AwaitRecords(offset, isolation, wakeUp(isOver, wake)));
          }
        });
  }

  /**
   * Wraps a callback so that its exceptions are logged, because they would otherwise stop the responding actor.
   */
  private static <T> Consumer<T> guarded(Consumer<T> answer) {
    return response -> {
      try {
        answer.accept(response);
      } catch (RuntimeException e) {
        LOG.error("A module of this node failed when it got the broker's answer {}", response, e);
      }
    };
  }

  private static void once(AtomicBoolean isOver, Runnable action) {
    if (isOver.compareAndSet(false, true)) {
      action.run();
    }
  }

  private static WakeUp wakeUp(AtomicBoolean isOver, Runnable wake) {
    return new WakeUp() {
      @Override
      public void wake() {
        wake.run();
      }

      @Override
      public boolean isOver() {
        return isOver.get();
      }
    };
  }

  @Override
  public void group(Caller caller, GroupRequest request, Consumer<GroupResponse> answer) {
    // Attach the principal to requests that can create a group, all of which need READ permission
    // on it.
    boolean mayCreate =
        caller.number() != ProducerIds.NO_PRINCIPAL
            && request.access().equals(RequiredPermission.group(Operation.READ, request.groupId()));
    GroupRequest signed =
        mayCreate ? new GroupRequest.WithPrincipal(caller.number(), request) : request;
    gate.pass(
        caller,
        request,
        guarded(answer),
        counted -> broker.accept(new BrokerActor.LocalGroupRequest(signed, counted)));
  }

  @Override
  public void control(
      Caller caller, ControllerRequest request, Consumer<ControllerResponse> answer) {
    gate.pass(
        caller,
        request,
        guarded(answer),
        counted -> broker.accept(new BrokerActor.LocalControllerRequest(request, counted)));
  }

  @Override
  public boolean allows(Caller caller, RequiredPermission access) {
    return gate.allows(caller, access);
  }

  @Override
  public void describeTopic(Caller caller, @Nullable String topic, Consumer<TopicDescribed> answer) {
    // Tidemark's coordinator topics need no permission, because consumers find their group's
    // coordinator by looking up the partition leaders.
    if (topic != null && image().backups().isClosed()) {
      // Reject the request during a restore, because the ACLs may not be restored yet.
      answer.accept(TopicDescribed.failed(ErrorCode.RESTORING, topic));
    } else if (topic == null || TopicName.INTERNAL.contains(topic) || mayDescribe(caller, topic)) {
      this.<TopicDescribed>describe(
          replyTo -> new DescribeTopic(topic, replyTo),
          found -> answer.accept(found.orElseGet(() -> TopicDescribed.notReady(topic))));
    } else {
      answer.accept(TopicDescribed.failed(ErrorCode.TOPIC_AUTHORIZATION_FAILED, topic));
    }
  }

  @Override
  public void describeReplica(
      Caller caller, PartitionId partition, Consumer<Optional<ReplicaMessage.Described>> answer) {
    TopicImage topic = image().topicsById().get(partition.topicId());
    if (topic != null && mayDescribe(caller, topic.name())) {
      describe(replyTo -> new DescribeReplica(partition, replyTo), answer);
    } else {
      answer.accept(Optional.empty());
    }
  }

  private boolean mayDescribe(Caller caller, String topic) {
    return allows(caller, RequiredPermission.topic(Operation.DESCRIBE, topic));
  }

  /**
   * Asks the broker's actor. Its ActorRef is not known here, so the ask pattern is used only to
   * obtain a reply address with a timeout.
   */
  private <A> void describe(
      Function<ActorRef<A>, BrokerMessage> question, Consumer<Optional<A>> answer) {
    ForeignStages.detachInline(
            AskPattern.<Object, A>ask(
                system.ignoreRef(),
                replyTo -> {
                  broker.accept(question.apply(replyTo));
                  return replyTo;
                },
                DESCRIBE,
                system.scheduler()))
        .whenCompleteAsync(
            (found, silence) -> guarded(answer).accept(Optional.ofNullable(found)), threads);
  }

  @Override
  public void status(Consumer<BrokerStatus> answer) {
    broker.accept(new BrokerActor.Inspect(image(), guarded(answer)));
  }
}
