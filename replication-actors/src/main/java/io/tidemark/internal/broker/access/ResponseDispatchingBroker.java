package io.tidemark.internal.broker.access;

import io.tidemark.common.IsolationLevel;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.RequiredPermission;
import io.tidemark.internal.protocol.controller.ControllerRequest;
import io.tidemark.internal.protocol.controller.ControllerResponse;
import io.tidemark.internal.protocol.group.GroupRequest;
import io.tidemark.internal.protocol.group.GroupResponse;
import io.tidemark.internal.protocol.replica.FetchRequest;
import io.tidemark.internal.protocol.replica.ProduceRequest;
import io.tidemark.internal.protocol.replica.ProduceResponse;
import io.tidemark.internal.protocol.replica.ReplicaRequest;
import io.tidemark.internal.protocol.replica.ReplicaResponse;
import io.tidemark.internal.protocol.replica.SessionRequest;
import io.tidemark.internal.replication.ReadableRange;
import io.tidemark.internal.security.Caller;
import io.tidemark.internal.wire.BrokerMessage.TopicDescribed;
import io.tidemark.internal.wire.ReplicaMessage;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.ObjLongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Wraps a {@link BrokerApi}, the in-process interface for requests to the broker, so that response
 * callbacks run on the thread of the network listener that serves the client. Processing the
 * response to a large request could otherwise delay replicas, coordinators or heartbeats.
 *
 * <p>Produce and fetch responses, and the notices of new records, stay on the replica's thread,
 * because switching threads for each partition would cost more than handling them. Responses from
 * state machines and the journal also stay on the thread that built them.
 *
 * @param listenerThread runs a task on the network listener's thread
 */
public record ResponseDispatchingBroker(Consumer<Runnable> listenerThread, BrokerApi broker)
    implements BrokerApi {
  private <T> Consumer<T> onListenerThread(Consumer<T> callback) {
    return response -> listenerThread.accept(() -> callback.accept(response));
  }

  @Override
  public MetadataImage image() {
    return broker.image();
  }

  @Override
  public int lastLedEpoch(PartitionId partition) {
    return broker.lastLedEpoch(partition);
  }

  @Override
  public boolean allows(Caller caller, RequiredPermission access) {
    return broker.allows(caller, access);
  }

  @Override
  public boolean authorize(Caller caller, RequiredPermission access) {
    return broker.authorize(caller, access);
  }

  @Override
  public <A extends ReplicaResponse> void sendToReplica(
      Caller caller, ReplicaRequest<A> request, Consumer<A> callback) {
    boolean staysOnThread = request instanceof FetchRequest || request instanceof SessionRequest;
    broker.sendToReplica(caller, request, staysOnThread ? callback : onListenerThread(callback));
  }

  @Override
  public int produce(Caller caller, ProduceRequest request, Consumer<ProduceResponse> callback) {
    return broker.produce(caller, request, callback);
  }

  @Override
  public @Nullable ReadableRange readableRange(PartitionId partition) {
    return broker.readableRange(partition);
  }

  @Override
  public Runnable awaitChange(
      PartitionId partition, ReadableRange seen, IsolationLevel isolation, Runnable onChange) {
    return broker.awaitChange(partition, seen, isolation, onChange);
  }

  @Override
  public Runnable schedule(Duration delay, Runnable task) {
    return broker.schedule(delay, () -> listenerThread.accept(task));
  }

  @Override
  public void sendToGroupCoordinator(
      Caller caller, GroupRequest request, Consumer<GroupResponse> callback) {
    broker.sendToGroupCoordinator(caller, request, onListenerThread(callback));
  }

  @Override
  public void sendToControllerWithOffset(
      Caller caller, ControllerRequest request, ObjLongConsumer<ControllerResponse> callback) {
    broker.sendToControllerWithOffset(
        caller,
        request,
        (response, offset) -> listenerThread.accept(() -> callback.accept(response, offset)));
  }

  @Override
  public void describeTopic(
      Caller caller, @Nullable String topic, Consumer<TopicDescribed> callback) {
    broker.describeTopic(caller, topic, onListenerThread(callback));
  }

  @Override
  public void describeReplica(
      Caller caller, PartitionId partition, Consumer<Optional<ReplicaMessage.Described>> callback) {
    broker.describeReplica(caller, partition, onListenerThread(callback));
  }

  @Override
  public void status(Consumer<BrokerStatus> callback) {
    broker.status(onListenerThread(callback));
  }
}
