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
import io.tidemark.internal.security.Caller;
import io.tidemark.internal.wire.BrokerMessage.TopicDescribed;
import io.tidemark.internal.wire.ReplicaMessage;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * A broker whose answers arrive on the thread of a port for clients. The work that follows an
 * answer grows with the client's request, and must not delay replicas, coordinators or heartbeats.
 *
 * <p>Answers to writes and fetches stay on the replica's thread. Each causes constant work, and a
 * change of threads for each partition would cost more than that. Answers to sessions stay on the
 * standby's thread, which has just built them.
 *
 * @param thread runs a task on the port's thread
 */
public record ResponseDispatchingBroker(Consumer<Runnable> thread, BrokerApi broker)
    implements BrokerApi {
  private <T> Consumer<T> moved(Consumer<T> answer) {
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
    broker.ask(caller, request, stays ? answer : moved(answer));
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
    broker.await(beyond, isolation, limit, moved(ready));
  }

  @Override
  public void group(Caller caller, GroupRequest request, Consumer<GroupResponse> answer) {
    broker.group(caller, request, moved(answer));
  }

  @Override
  public void control(
      Caller caller, ControllerRequest request, Consumer<ControllerResponse> answer) {
    broker.control(caller, request, moved(answer));
  }

  @Override
  public void describeTopic(Caller caller, String topic, Consumer<TopicDescribed> answer) {
    broker.describeTopic(caller, topic, moved(answer));
  }

  @Override
  public void describeReplica(
      Caller caller, PartitionId partition, Consumer<Optional<ReplicaMessage.Described>> answer) {
    broker.describeReplica(caller, partition, moved(answer));
  }

  @Override
  public void status(Consumer<BrokerStatus> answer) {
    broker.status(moved(answer));
  }
}
