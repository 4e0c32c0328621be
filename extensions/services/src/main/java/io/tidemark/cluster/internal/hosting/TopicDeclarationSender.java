package io.tidemark.cluster.internal.hosting;

import akka.actor.typed.ActorSystem;
import io.tidemark.cluster.internal.NodeContext;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.protocol.TopicName;
import io.tidemark.internal.protocol.controller.ControllerRequest.CreateTopic;
import io.tidemark.internal.protocol.controller.ControllerRequest.HostState;
import io.tidemark.internal.protocol.controller.ControllerResponse;
import io.tidemark.internal.protocol.metadata.DeclaredRetention;
import io.tidemark.internal.protocol.metadata.ReplicaCount;
import io.tidemark.internal.protocol.metadata.StateMachineHosts.Host;
import io.tidemark.internal.security.Caller;
import io.tidemark.internal.supervision.BackgroundFailures;
import io.tidemark.internal.text.EscapingLogger;
import java.time.Duration;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicLong;
import org.slf4j.Logger;

/**
 * Tells the controller that this node runs a state machine type or a replicated journal, which also
 * creates its topic if necessary. It repeats this request, which carries the topic's name,
 * partition count and settings, whenever the metadata does not list this node as running that type
 * or journal, as after a restart or a restore from a backup. This class is thread-safe.
 */
final class TopicDeclarationSender {

  private static final Logger LOG = EscapingLogger.of(TopicDeclarationSender.class);
  private static final Duration RETRY_DELAY = Duration.ofMillis(250);

  /**
   * The number of consecutive rejections at which a warning is logged. Rejections are normal while
   * a new cluster waits for its other nodes to register.
   */
  private static final int REJECTIONS_BEFORE_WARNING = 40;

  private final ActorSystem<?> system;
  private final NodeContext node;
  private final TopicDeclaration declaration;
  private final Host host;
  private final AtomicLong consecutiveRejections = new AtomicLong();
  private MetadataImage image = MetadataImage.EMPTY;
  private boolean isRequestInFlight;
  private boolean isListedAsHost;

  TopicDeclarationSender(ActorSystem<?> system, NodeContext node, TopicDeclaration declaration) {
    this.system = system;
    this.node = node;
    this.declaration = declaration;
    this.host = new Host(node.brokerId(), node.incarnation(), declaration.retention());
  }

  /**
   * Sends the declaration if the metadata does not list this node as a host of the topic, and no
   * request is in flight. When the node first appears there, it logs any differences between the
   * declaration and the topic.
   */
  synchronized void handleMetadataChange(MetadataImage newImage) {
    image = newImage;
    boolean wasListed = isListedAsHost;
    isListedAsHost = image.hosting(declaration.topic()).hosts().contains(host);
    updateConflictInStatus();
    if (isListedAsHost && !wasListed) {
      reportDifferences();
    } else if (!isListedAsHost && !isRequestInFlight && canDeclare()) {
      isRequestInFlight = true;
      int replicationFactor =
          Math.min(
              ReplicaCount.MIN_FAULT_TOLERANT,
              Math.max(node.expectedVoterCount(), image.activeBrokers().size()));
      CreateTopic topic =
          new CreateTopic(
              UUID.randomUUID(),
              declaration.topic(),
              declaration.partitions().forNewTopic(),
              replicationFactor,
              declaration.defaults());
      // Send from another thread, because the broker's actor may run on the sender's thread and
      // must not do so while this thread's locks are held.
      schedule(
          Duration.ZERO,
          () ->
              node.broker()
                  .sendToController(
                      Caller.APPLICATION, new HostState(topic, host), this::handleResponse));
    }
  }

  /**
   * Shows in the cluster's status whether a state machine type's topic has another number of
   * partitions than declared. Until this node has registered, its metadata may be outdated.
   */
  private void updateConflictInStatus() {
    if (TopicName.isStateMachineTopic(declaration.topic())) {
      BackgroundFailures failures = BackgroundFailures.get(system);
      String taskName = "Running the state machines of " + declaration.topic();
      declaration
          .findConflict(image)
          .filter(conflict -> image.isRegistered(host))
          .ifPresentOrElse(
              conflict -> failures.report(taskName, conflict), () -> failures.clear(taskName));
    }
  }

  /** Returns whether this broker is registered and in service, and no restore is running. */
  private boolean canDeclare() {
    var broker = image.brokers().get(node.brokerId());
    return !image.backups().isClosedForRestore()
        && image.isRegistered(host)
        && broker != null
        && broker.isEligible();
  }

  /**
   * Reports persistent rejections, and schedules a check of whether the declaration must be
   * repeated.
   */
  private void handleResponse(ControllerResponse response) {
    String taskName = "Declaring the topic " + declaration.topic();
    if (!(response instanceof ControllerResponse.Failed failed)) {
      consecutiveRejections.set(0);
      BackgroundFailures.get(system).clear(taskName);
    } else if (consecutiveRejections.incrementAndGet() >= REJECTIONS_BEFORE_WARNING) {
      BackgroundFailures.get(system).reportBriefly(taskName, failed.message());
      if (consecutiveRejections.get() == REJECTIONS_BEFORE_WARNING) {
        LOG.warn(
            "Node {} cannot declare the topic {} yet, and retries: {}",
            node.brokerId(),
            declaration.topic(),
            failed.message());
      }
    }
    schedule(RETRY_DELAY, this::retryIfNotListed);
  }

  private synchronized void retryIfNotListed() {
    isRequestInFlight = false;
    handleMetadataChange(image);
  }

  private void schedule(Duration delay, Runnable task) {
    try {
      system.scheduler().scheduleOnce(delay, task, system.executionContext());
    } catch (IllegalStateException terminating) {
      LOG.debug(
          "Node {} is shutting down, and no longer declares {}",
          node.brokerId(),
          declaration.topic());
    }
  }

  /**
   * Logs a problem if the topic has a different number of partitions, or a longer retention, than
   * this node declared.
   */
  private void reportDifferences() {
    declaration
        .findConflict(image)
        .ifPresent(
            it ->
                LOG.error(
                    "Requests from node {} to these state machines will fail: {}",
                    node.brokerId(),
                    it));
    DeclaredRetention declaredRetention = declaration.retention();
    DeclaredRetention topicRetention = image.hosting(declaration.topic()).newest();
    if (topicRetention.eventsMs() > declaredRetention.eventsMs()
        || topicRetention.idempotencyMs() > declaredRetention.idempotencyMs()) {
      LOG.warn(
          "Topic {} refuses the shorter retention of node {}, which may be rolled back. It keeps events for {} ms and idempotency keys for {} ms. To shorten these, raise the type's version above {}",
          declaration.topic(),
          node.brokerId(),
          topicRetention.eventsMs(),
          topicRetention.idempotencyMs(),
          topicRetention.version());
    }
  }
}
