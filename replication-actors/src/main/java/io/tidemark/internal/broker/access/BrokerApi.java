package io.tidemark.internal.broker.access;

import io.tidemark.common.IsolationLevel;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.RequiredPermission;
import io.tidemark.internal.protocol.controller.ControllerRequest;
import io.tidemark.internal.protocol.controller.ControllerResponse;
import io.tidemark.internal.protocol.group.GroupRequest;
import io.tidemark.internal.protocol.group.GroupResponse;
import io.tidemark.internal.protocol.replica.ProduceRequest;
import io.tidemark.internal.protocol.replica.ProduceResponse;
import io.tidemark.internal.protocol.replica.ReplicaRequest;
import io.tidemark.internal.protocol.replica.ReplicaResponse;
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
 * The interface through which code in a node's own process, such as the listener for Kafka clients,
 * management endpoints and tools, sends requests to the node's broker. The methods that take a
 * {@link Caller} check that caller's permissions. The other methods, such as {@link #image} and
 * {@link #status}, do not, so check {@link #allows} before passing their results on to a client.
 *
 * <p>Any thread may call these methods, and they do not wait for the response. The response is
 * passed to a callback, possibly before the method returns. Callbacks must not block, because they
 * run on the broker's threads.
 */
public interface BrokerApi {

  /** Returns the metadata that this broker knows: brokers, topics and the leaders of partitions. */
  MetadataImage image();

  /**
   * Returns the last epoch in which this broker's replica has served as the leader, or −1 if it has
   * never led. The {@link #image} names a leader earlier, while its replica is still starting.
   */
  int lastLedEpoch(PartitionId partition);

  /**
   * Sends a request to this broker's replica of a partition.
   *
   * @param callback receives exactly one response. It is NOT_LEADER_OR_FOLLOWER when this broker
   *     has no such replica, or when the replica stops; in that case a record may or may not have
   *     been written. The request or the replication settings determine the timeout
   * @param <A> type of the response
   */
  <A extends ReplicaResponse> void sendToReplica(
      Caller caller, ReplicaRequest<A> request, Consumer<A> callback);

  /**
   * Sends a produce request like {@link #sendToReplica}, but decompresses and validates the batch
   * on the calling network listener's thread, so that this work does not delay the replica.
   *
   * @return the number of bytes that were decompressed
   */
  default int produce(Caller caller, ProduceRequest request, Consumer<ProduceResponse> callback) {
    sendToReplica(caller, request, callback);
    return 0;
  }

  /**
   * Returns what consumers can read of this broker's replica, without sending it a message. The
   * result is null if no replica is running, or if its log is still being recovered.
   */
  @Nullable ReadableRange readableRange(PartitionId partition);

  /**
   * Waits until a replica has new records, has another leader epoch or log start offset, or stops.
   * Use it for fetches from many partitions: take the {@link #readableRange}, fetch without a wait,
   * and then wait here if there were no records.
   *
   * @param isolation with READ_COMMITTED, records of open transactions do not end the wait
   * @param onChange runs once, as soon as the replica's range differs from {@code seen}
   * @return the action that cancels the wait. A wait has no timeout, and holds memory until it ends
   */
  Runnable awaitChange(
      PartitionId partition, ReadableRange seen, IsolationLevel isolation, Runnable onChange);

  /** Runs the task after the delay, and returns the action that cancels it. */
  Runnable schedule(Duration delay, Runnable task);

  /**
   * Sends a request to a group's coordinator on this broker. The coordinator is the leader of the
   * group's partition of the internal topic. If it is on another broker, the response is
   * NOT_COORDINATOR.
   *
   * @param callback receives at most one response. It receives none when the coordinator fails, so
   *     use a timeout
   */
  void sendToGroupCoordinator(
      Caller caller, GroupRequest request, Consumer<GroupResponse> callback);

  /**
   * Sends a request to the active controller, on whichever node it runs.
   *
   * @param callback receives exactly one response, within 30 s
   */
  default void sendToController(
      Caller caller, ControllerRequest request, Consumer<ControllerResponse> callback) {
    sendToControllerWithOffset(caller, request, (response, offset) -> callback.accept(response));
  }

  /**
   * Sends a request like {@link #sendToController}. The callback also receives the offset that an
   * {@link #image} must have reached to show the request's effect, or −1 if no controller has
   * responded.
   */
  void sendToControllerWithOffset(
      Caller caller, ControllerRequest request, ObjLongConsumer<ControllerResponse> callback);

  /**
   * Returns whether a caller has the given permission. Check this before you show a client parts of
   * {@link #image}.
   */
  boolean allows(Caller caller, RequiredPermission access);

  /**
   * Like {@link #allows}, but writes a denial to the audit log. Use it if you reject a request for
   * lack of the permission, unless the request only looks up topics.
   */
  boolean authorize(Caller caller, RequiredPermission access);

  /**
   * Describes a topic and the brokers, with the addresses of their actor systems.
   *
   * @param topic the topic's name, or null to describe only the brokers
   * @param callback receives exactly one response
   */
  void describeTopic(Caller caller, @Nullable String topic, Consumer<TopicDescribed> callback);

  /**
   * Describes this broker's replica of a partition, and starts it if it does not run.
   *
   * @param callback receives exactly one response; an empty one when the replica does not respond,
   *     or the caller may not describe its topic
   */
  void describeReplica(
      Caller caller, PartitionId partition, Consumer<Optional<ReplicaMessage.Described>> callback);

  /**
   * Requests the status of this broker and its replicas. This checks no permissions, so authorize
   * each client that is shown the result.
   */
  void status(Consumer<BrokerStatus> callback);

  /**
   * Requests the total size of the records in this broker's replica. The result is 0 if {@link
   * #describeReplica} finds no replica.
   */
  default void replicaBytes(Caller caller, PartitionId partition, Consumer<Long> callback) {
    describeReplica(
        caller,
        partition,
        found -> callback.accept(found.map(ReplicaMessage.Described::bytes).orElse(0L)));
  }
}
