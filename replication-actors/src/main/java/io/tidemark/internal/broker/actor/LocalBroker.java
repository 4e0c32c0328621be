package io.tidemark.internal.broker.actor;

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
import io.tidemark.internal.partition.actor.LocalReplicas;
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
import io.tidemark.internal.replication.ReadableRange;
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
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.ObjLongConsumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import scala.concurrent.ExecutionContextExecutor;

/**
 * Implements {@link BrokerApi}, through which network listeners and management code reach the
 * broker in their own process. It checks the permissions of the client on whose behalf a request is
 * made, and forwards the request to the partition's replica or to the broker's actor.
 */
public final class LocalBroker implements BrokerApi {
  private static final Logger LOG = EscapingLogger.of(NodeLoggerNames.BROKER);

  private static final Duration DESCRIBE_TIMEOUT = Duration.ofSeconds(3);

  private final ActorSystem<?> system;

  /**
   * The dispatcher for timeouts and callbacks. The default dispatcher is avoided because the
   * application may block it.
   */
  private final ExecutionContextExecutor dispatcher;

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
    this.dispatcher =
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
  public int lastLedEpoch(PartitionId partition) {
    return replicas.lastLedEpoch(partition);
  }

  @Override
  public <A extends ReplicaResponse> void sendToReplica(
      Caller caller, ReplicaRequest<A> request, Consumer<A> callback) {
    gate.handleRequest(
        caller,
        request,
        catchingExceptions(callback),
        gatedCallback ->
            replicas.send(ProducerIdOwnership.withCallerPrincipal(caller, request), gatedCallback));
  }

  @Override
  public int produce(Caller caller, ProduceRequest request, Consumer<ProduceResponse> callback) {
    int[] decompressed = {0};
    gate.handleRequest(
        caller,
        request,
        catchingExceptions(callback),
        gatedCallback -> decompressed[0] = replicas.produce(request, gatedCallback));
    return decompressed[0];
  }

  @Override
  public @Nullable ReadableRange readableRange(PartitionId partition) {
    return replicas.readableRange(partition);
  }

  @Override
  public Runnable awaitChange(
      PartitionId partition, ReadableRange seen, IsolationLevel isolation, Runnable onChange) {
    Consumer<PartitionId> callback = catchingExceptions(_ -> onChange.run());
    return replicas.awaitChange(partition, seen, isolation, () -> callback.accept(partition));
  }

  @Override
  public Runnable schedule(Duration delay, Runnable task) {
    Cancellable timer = system.scheduler().scheduleOnce(delay, task, dispatcher);
    return timer::cancel;
  }

  /**
   * Wraps a callback so that its exceptions are logged, because they would otherwise stop the
   * responding actor.
   */
  private static <T> Consumer<T> catchingExceptions(Consumer<T> callback) {
    return response -> {
      try {
        callback.accept(response);
      } catch (RuntimeException e) {
        LOG.error("A module of this node failed when it got the broker's answer {}", response, e);
      }
    };
  }

  @Override
  public void sendToGroupCoordinator(
      Caller caller, GroupRequest request, Consumer<GroupResponse> callback) {
    // Attach the principal to requests that can create a group, all of which need READ permission
    // on it.
    boolean mayCreate =
        caller.principalHash() != ProducerIds.NO_PRINCIPAL
            && request
                .requiredPermission()
                .equals(RequiredPermission.group(Operation.READ, request.groupId()));
    GroupRequest withPrincipal =
        mayCreate ? new GroupRequest.WithPrincipal(caller.principalHash(), request) : request;
    gate.handleRequest(
        caller,
        request,
        catchingExceptions(callback),
        gatedCallback ->
            broker.accept(new BrokerActor.LocalGroupRequest(withPrincipal, gatedCallback)));
  }

  @Override
  public void sendToControllerWithOffset(
      Caller caller, ControllerRequest request, ObjLongConsumer<ControllerResponse> callback) {
    BrokerActor.LocalControllerRequest.submit(
        gate,
        caller,
        request,
        (response, offset) ->
            LocalBroker.<ControllerResponse>catchingExceptions(it -> callback.accept(it, offset))
                .accept(response),
        broker::accept);
  }

  @Override
  public boolean allows(Caller caller, RequiredPermission access) {
    return gate.allows(caller, access);
  }

  @Override
  public boolean authorize(Caller caller, RequiredPermission access) {
    return gate.authorize(caller, access);
  }

  @Override
  public void describeTopic(
      Caller caller, @Nullable String topic, Consumer<TopicDescribed> callback) {
    // Read the offset before the ACLs, so that a rejection does not claim newer metadata than it
    // used.
    long metadataOffset = image().nextOffset();
    // Tidemark's coordinator topics need no permission, because consumers find their group's
    // coordinator by looking up the partition leaders.
    if (topic != null && image().backups().isClosedForRestore()) {
      // Reject the request during a restore, because the ACLs may not be restored yet.
      callback.accept(TopicDescribed.failed(ErrorCode.RESTORING, topic));
    } else if (topic == null || TopicName.INTERNAL.contains(topic) || mayDescribe(caller, topic)) {
      this.<TopicDescribed>askBroker(
          replyTo -> new DescribeTopic(topic, replyTo),
          found -> callback.accept(found.orElseGet(() -> TopicDescribed.notReady(topic))));
    } else {
      callback.accept(
          TopicDescribed.failed(ErrorCode.TOPIC_AUTHORIZATION_FAILED, topic, metadataOffset));
    }
  }

  @Override
  public void describeReplica(
      Caller caller, PartitionId partition, Consumer<Optional<ReplicaMessage.Described>> callback) {
    TopicImage topic = image().topicsById().get(partition.topicId());
    if (topic != null && mayDescribe(caller, topic.name())) {
      askBroker(replyTo -> new DescribeReplica(partition, replyTo), callback);
    } else {
      callback.accept(Optional.empty());
    }
  }

  private boolean mayDescribe(Caller caller, String topic) {
    return allows(caller, RequiredPermission.topic(Operation.DESCRIBE, topic));
  }

  /**
   * Asks the broker's actor. Its ActorRef is not known here, so the ask pattern is used only to
   * obtain a reply address with a timeout.
   */
  private <A> void askBroker(
      Function<ActorRef<A>, BrokerMessage> requestFactory, Consumer<Optional<A>> callback) {
    ForeignStages.detachInline(
            AskPattern.<Object, A>ask(
                system.ignoreRef(),
                replyTo -> {
                  broker.accept(requestFactory.apply(replyTo));
                  return replyTo;
                },
                DESCRIBE_TIMEOUT,
                system.scheduler()))
        .whenCompleteAsync(
            (found, timeout) -> catchingExceptions(callback).accept(Optional.ofNullable(found)),
            dispatcher);
  }

  @Override
  public void status(Consumer<BrokerStatus> callback) {
    broker.accept(new BrokerActor.GetStatus(image(), catchingExceptions(callback)));
  }
}
