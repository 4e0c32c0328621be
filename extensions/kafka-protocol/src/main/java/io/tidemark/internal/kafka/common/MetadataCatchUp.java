package io.tidemark.internal.kafka.common;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.broker.access.BrokerApi;
import io.tidemark.internal.protocol.controller.ControllerRequest.ConfirmMetadataOffset;
import io.tidemark.internal.security.Caller;
import java.time.Duration;
import java.util.EnumSet;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.requests.AbstractRequest;
import org.apache.kafka.common.requests.MetadataRequest;

/**
 * Lets this node's metadata catch up with the controller's before a Kafka client's admin request is
 * served from it. A Kafka client cannot say which metadata it has already seen, and may send each
 * request to another node. It would otherwise miss its own changes, and fail to delete a topic that
 * it has just created.
 *
 * <p>A node that cannot reach the controller serves what it knows, because clients must still find
 * healthy partitions while there is no quorum. Only the port's network thread uses this class.
 */
public final class MetadataCatchUp {
  private static final Duration CONFIRMATION_TIMEOUT = Duration.ofSeconds(1);
  private static final Duration POLL_INTERVAL = Duration.ofMillis(10);
  private static final int MAX_POLLS = 200;

  /** The admin APIs whose handlers read the local metadata. */
  private static final Set<ApiKeys> READING_APIS =
      EnumSet.of(
          ApiKeys.DELETE_TOPICS,
          ApiKeys.CREATE_PARTITIONS,
          ApiKeys.DESCRIBE_TOPIC_PARTITIONS,
          ApiKeys.DESCRIBE_CONFIGS,
          ApiKeys.ALTER_CONFIGS,
          ApiKeys.INCREMENTAL_ALTER_CONFIGS,
          ApiKeys.ALTER_PARTITION_REASSIGNMENTS,
          ApiKeys.LIST_PARTITION_REASSIGNMENTS,
          ApiKeys.ELECT_LEADERS,
          ApiKeys.DESCRIBE_CLIENT_QUOTAS,
          ApiKeys.DESCRIBE_USER_SCRAM_CREDENTIALS);

  private final BrokerApi broker;

  /** The confirmations that have timed out and still wait for the controller. */
  private int overdueConfirmations;

  public MetadataCatchUp(BrokerApi broker) {
    this.broker = broker;
  }

  /** Runs a request's handler, after catching up if the request needs that. */
  public void runWhenCaughtUp(AbstractRequest request, Runnable handler) {
    if (overdueConfirmations > 0 || !needsCurrentMetadata(request)) {
      handler.run();
      return;
    }
    CompletableFuture<Long> committedOffset = new CompletableFuture<>();
    committedOffset.thenAccept(offset -> awaitOffset(broker, offset, handler));
    broker.sendToControllerWithOffset(
        Caller.APPLICATION,
        new ConfirmMetadataOffset(),
        (response, offset) -> {
          if (!committedOffset.complete(response.error() == ErrorCode.NONE ? offset : 0)) {
            overdueConfirmations--;
          }
        });
    broker.schedule(
        CONFIRMATION_TIMEOUT,
        () -> {
          if (committedOffset.complete(0L)) {
            overdueConfirmations++;
          }
        });
  }

  /**
   * Returns whether the request is worth a round trip to the controller. A lookup of known topics
   * is not: producers and consumers repeat it during every failover, and must not wait for the
   * election of a controller.
   */
  private boolean needsCurrentMetadata(AbstractRequest request) {
    if (request instanceof MetadataRequest lookup) {
      TopicResolver topics = new TopicResolver(broker.image());
      return lookup.isAllTopics()
          || lookup.data().topics().stream()
              .anyMatch(it -> topics.findTopic(it.name(), it.topicId()) == null);
    }
    return READING_APIS.contains(request.apiKey());
  }

  /** Runs the action when this node has applied the metadata below the offset, or after 2 s. */
  static void awaitOffset(BrokerApi broker, long offset, Runnable action) {
    poll(broker, offset, MAX_POLLS, action);
  }

  private static void poll(BrokerApi broker, long offset, int remainingPolls, Runnable action) {
    if (remainingPolls == 0 || broker.image().nextOffset() >= offset) {
      action.run();
    } else {
      broker.schedule(POLL_INTERVAL, () -> poll(broker, offset, remainingPolls - 1, action));
    }
  }
}
