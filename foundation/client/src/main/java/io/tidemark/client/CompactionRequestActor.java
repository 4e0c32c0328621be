package io.tidemark.client;

import akka.actor.typed.ActorRef;
import akka.actor.typed.Behavior;
import akka.actor.typed.PostStop;
import akka.actor.typed.javadsl.AbstractBehavior;
import akka.actor.typed.javadsl.ActorContext;
import akka.actor.typed.javadsl.Behaviors;
import akka.actor.typed.javadsl.Receive;
import akka.actor.typed.javadsl.TimerScheduler;
import io.tidemark.client.internal.transport.ClusterNodes;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.replica.CompactRequest;
import io.tidemark.internal.protocol.replica.CompactResponse;
import io.tidemark.internal.wire.BrokerMessage.DescribeReplica;
import io.tidemark.internal.wire.BrokerMessage.TopicDescribed;
import io.tidemark.internal.wire.ReplicaMessage;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Asks one replica to compact its log, once it has caught up with its leader, and waits for the
 * result.
 *
 * <p>Compaction can take much longer than the client's API timeout. This actor therefore polls the
 * replica's status, and waits for up to an hour as long as the replica responds. A replica that is
 * down or stays behind is reported as skipped.
 *
 * <p>The actor looks up the topic only if the replica keeps it waiting. Each lookup describes all
 * partitions, so a lookup for every replica would make the time grow quadratically with them.
 */
final class CompactionRequestActor extends AbstractBehavior<Object> {
  /**
   * The replica to compact.
   *
   * @param leaderHighWatermark the leader's high watermark, which the replica must reach before it
   *     compacts
   */
  record Target(String topic, PartitionId partition, int broker, long leaderHighWatermark) {}

  private record Tick() {}

  private record CheckReplica() {}

  private static final Duration TICK_INTERVAL = Duration.ofMillis(200);
  private static final Duration MAX_COMPACTION_TIME = Duration.ofHours(1);
  private static final long FIRST_RESEND_NANOS = Duration.ofSeconds(5).toNanos();

  /**
   * How often, and how soon, a replica that is behind is checked again between the ticks. Just
   * after a write, even a follower that has all records lacks the high watermark for up to 100 ms.
   */
  private static final int MAX_QUICK_CHECKS = 10;

  private static final Duration QUICK_CHECK_DELAY = Duration.ofMillis(10);

  private final Target target;
  private final ClusterNodes nodes;
  private final Duration timeout;
  private final CompletableFuture<CompactionResult.Replica> result;
  private final ActorRef<Object> self;
  private final TimerScheduler<Object> timers;

  private final long originNanos = System.nanoTime();

  /**
   * The latest reason why the replica has not compacted, which is reported if the replica is
   * skipped.
   */
  private String lastProblem = "its broker does not answer";

  private @Nullable String address;

  /**
   * When the replica last reported that it was online and had caught up. The timeout runs from this
   * time.
   */
  private long lastReadyAt;

  private long nextSendAt;
  private boolean wasRejected;
  private int quickChecks;

  private CompactionRequestActor(
      ActorContext<Object> context,
      TimerScheduler<Object> timers,
      Target target,
      ClusterNodes nodes,
      Duration timeout,
      CompletableFuture<CompactionResult.Replica> result) {
    super(context);
    this.timers = timers;
    this.target = target;
    this.nodes = nodes;
    this.timeout = timeout;
    this.result = result;
    this.self = context.getSelf();
  }

  /**
   * Creates the actor's behavior.
   *
   * @param address the last known address of the replica's broker, or null if that broker was down
   */
  static Behavior<Object> create(
      Target target,
      @Nullable String address,
      ClusterNodes nodes,
      Duration timeout,
      CompletableFuture<CompactionResult.Replica> result) {
    return Behaviors.withTimers(
        timers -> {
          timers.startTimerWithFixedDelay(new Tick(), TICK_INTERVAL);
          return Behaviors.setup(
              it ->
                  new CompactionRequestActor(it, timers, target, nodes, timeout, result)
                      .start(address));
        });
  }

  private Behavior<Object> start(@Nullable String knownAddress) {
    address = knownAddress;
    return address == null ? onTick() : checkReplica();
  }

  @Override
  public Receive<Object> createReceive() {
    return newReceiveBuilder()
        .onMessage(Tick.class, tick -> onTick())
        .onMessage(CheckReplica.class, check -> checkReplica())
        .onMessage(TopicDescribed.class, this::onTopicDescribed)
        .onMessage(ReplicaMessage.Described.class, this::onReplicaDescribed)
        .onMessage(
            ReplicaMessage.Reply.class, it -> onCompactResponse((CompactResponse) it.response()))
        .onSignal(PostStop.class, it -> fail(ErrorCode.CLIENT_CLOSED, "the client has stopped"))
        .build();
  }

  private Behavior<Object> onTick() {
    if (now() > MAX_COMPACTION_TIME.toNanos()) {
      return fail(
          ErrorCode.REQUEST_TIMED_OUT,
          "the compaction pass has not finished within an hour; it continues");
    }
    if (now() - lastReadyAt > timeout.toNanos()) {
      return completeAsSkipped(lastProblem);
    }

    nodes.describeShared(target.topic(), self.narrow());
    return this;
  }

  private Behavior<Object> onTopicDescribed(TopicDescribed topic) {
    address = topic.brokers().get(target.broker());
    if (!target.partition().topicId().equals(topic.topicId())) {
      lastProblem = "the topic was deleted";
    } else if (address == null || !topic.unfenced().contains(target.broker())) {
      return completeAsSkipped("its broker is down");
    } else if (!isStillAssigned(topic)) {
      return completeAsSkipped("it was moved to another broker");
    } else {
      return checkReplica();
    }
    return this;
  }

  private Behavior<Object> checkReplica() {
    if (address != null) {
      nodes.tell(address, new DescribeReplica(target.partition(), self.narrow()));
    }
    return this;
  }

  private boolean isStillAssigned(TopicDescribed topic) {
    int partition = target.partition().partition();
    // A restore can take back an added partition.
    return partition >= topic.partitions().size()
        || topic.partitions().get(partition).replicas().contains(target.broker());
  }

  private Behavior<Object> onReplicaDescribed(ReplicaMessage.Described replica) {
    if (replica.failure() != null) {
      lastProblem = "it is offline: " + replica.failure();
    } else if (replica.highWatermark() < target.leaderHighWatermark()) {
      lastProblem = "it is behind its leader";
      if (quickChecks < MAX_QUICK_CHECKS) {
        quickChecks++;
        timers.startSingleTimer(new CheckReplica(), QUICK_CHECK_DELAY);
      }
    } else {
      // Do not restart the timeout after a rejection, or a replica that keeps rejecting the request
      // would never be
      // skipped.
      if (!wasRejected) {
        lastReadyAt = now();
      }
      wasRejected = false;
      sendIfDue();
    }
    return this;
  }

  /**
   * Sends the compaction request, and repeats it at growing intervals in case it was lost. A
   * repeated request joins the running pass.
   */
  private void sendIfDue() {
    if (now() >= nextSendAt) {
      nextSendAt = 2 * now() + FIRST_RESEND_NANOS;

      var request = new CompactRequest(target.partition(), -1);
      nodes.tellReplica(address, new ReplicaMessage.Ask(0, request, self.narrow()));
    }
  }

  private Behavior<Object> onCompactResponse(CompactResponse response) {
    if (response.error() == ErrorCode.NONE) {
      return complete(response.freedBytes(), response.remainingBytes(), null);
    }
    // INVALID_CONFIG is retried too, because the replica learns of a new cleanup policy a moment
    // after the controller.
    if (!response.error().isRetriable() && response.error() != ErrorCode.INVALID_CONFIG) {
      return fail(response.error(), response.message());
    }
    lastProblem = response.error() + ": " + response.message();
    wasRejected = true;
    nextSendAt = 0;
    return this;
  }

  private Behavior<Object> completeAsSkipped(String reason) {
    return complete(/* freedBytes= */ 0, /* remainingBytes= */ 0, reason);
  }

  private Behavior<Object> complete(
      long freedBytes, long remainingBytes, @Nullable String skipReason) {
    int partition = target.partition().partition();
    result.complete(
        new Results.CompactedReplica(
            partition, target.broker(), freedBytes, remainingBytes, skipReason));
    return Behaviors.stopped();
  }

  private Behavior<Object> fail(ErrorCode error, String reason) {
    String text =
        "partition %s on broker %s was not compacted: %s"
            .formatted(target.partition().partition(), target.broker(), reason);
    result.completeExceptionally(new TopicException(error, target.topic(), text));
    return Behaviors.stopped();
  }

  private long now() {
    return System.nanoTime() - originNanos;
  }
}
