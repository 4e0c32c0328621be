package io.tidemark.internal.broker.access;

import org.jspecify.annotations.Nullable;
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
import io.tidemark.internal.security.Caller;
import io.tidemark.internal.wire.BrokerMessage.TopicDescribed;
import io.tidemark.internal.wire.ReplicaMessage;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * Wraps a {@link BrokerApi}, the in-process interface for requests to the broker, so that response
 * callbacks run on the thread of the network listener that serves the client. Processing the
 * response to a large request could otherwise delay replicas, coordinators or heartbeats.
 *
 * <p>Produce and fetch responses stay on the replica's thread, because switching threads for each
 * partition would cost more than handling them. Responses from state machines and the journal also
 * stay on the thread that built them.
 *
 * @param thread runs a task on the network listener's thread
 */
public record ResponseDispatchingBroker(Consumer<Runnable> thread, BrokerApi broker)
    implements BrokerApi {
  private <T> Consumer<T> onListenerThread(Consumer<T> answer) {
    return response -> thread.accept(() -> answer.accept(response));
  }

  @Override
  public MetadataImage image() {
    return broker.image();
  }

  @Override
  public int ledEpoch(PartitionId partition) {
    return broker.ledEpoch(partition);
  }

  @Override
  public boolean allows(Caller caller, RequiredPermission access) {
    return broker.allows(caller, access);
  }

  @Override
  public <A extends ReplicaResponse> void ask(
      Caller caller, ReplicaRequest<A> request, Consumer<A> answer) {
    boolean stays = request instanceof FetchRequest || request instanceof SessionRequest;
    broker.ask(caller, request, stays ? answer : onListenerThread(answer));
  }

  @Override
  public int produce(Caller caller, ProduceRequest request, Consumer<ProduceResponse> answer) {
    return broker.produce(caller, request, answer);
  }

  @Override
  public void await(
      Map<PartitionId, Long> beyond,
      IsolationLevel isolation,
      Duration limit,
      Consumer<Optional<PartitionId>> ready) {
    broker.await(beyond, isolation, limit, onListenerThread(ready));
  }

  @Override
  public void group(Caller caller, GroupRequest request, Consumer<GroupResponse> answer) {
    broker.group(caller, request, onListenerThread(answer));
  }

  @Override
  public void control(
      Caller caller, ControllerRequest request, Consumer<ControllerResponse> answer) {
    broker.control(caller, request, onListenerThread(answer));
  }

  @Override
  public void describeTopic(Caller caller, @Nullable String topic, Consumer<TopicDescribed> answer) {
    broker.describeTopic(caller, topic, onListenerThread(answer));
  }

  @Override
  public void describeReplica(
      Caller caller, PartitionId partition, Consumer<Optional<ReplicaMessage.Described>> answer) {
    broker.describeReplica(caller, partition, onListenerThread(answer));
  }

  @Override
  public void status(Consumer<BrokerStatus> answer) {
    broker.status(onListenerThread(answer));
  }
}
