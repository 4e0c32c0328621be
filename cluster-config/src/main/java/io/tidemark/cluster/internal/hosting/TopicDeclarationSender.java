package io.tidemark.cluster.internal.hosting;

import akka.actor.typed.ActorSystem;
import io.tidemark.internal.metadata.MetadataImage;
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
   * The number of consecutive rejections at which a warning is logged. Rejections are normal while a new cluster waits for its
   * other nodes to register.
   */
  private static final int QUIET_REFUSALS = 40;

  private final ActorSystem<?> system;
  private final HostingContext node;
  private final TopicDeclaration declared;
  private final Host host;
  private final AtomicLong refusals = new AtomicLong();
  private MetadataImage image = MetadataImage.EMPTY;
  private boolean isAsking;
  private boolean isListed;

  TopicDeclarationSender(ActorSystem<?> system, HostingContext node, TopicDeclaration declared) {
    this.system = system;
    this.node = node;
    this.declared = declared;
    this.host = new Host(node.self(), node.incarnation(), declared.retention());
  }

  /** Sends the declaration if the metadata does not list this node as a host of the topic, and no request is in flight. When the node first appears there, it logs any differences between the declaration and the topic. */
  synchronized void imageChanged(MetadataImage newer) {
    image = newer;
    boolean wasListed = isListed;
    isListed = image.hosting(declared.topic()).hosts().contains(host);
    if (isListed && !wasListed) {
      reportDifferences();
    } else if (!isListed
        && !isAsking
        && canDeclare()) {
      isAsking = true;
      int replicas =
          Math.min(
              ReplicaCount.SAFE, Math.max(node.voters().getAsInt(), image.activeBrokers().size()));
      CreateTopic topic =
          new CreateTopic(
              UUID.randomUUID(),
              declared.topic(),
              declared.partitions(),
              replicas,
              declared.defaults());
      // Send from another thread, because the broker's actor may run on the sender's thread and
      // must not do so while this thread's locks are held.
      later(
          Duration.ZERO,
          () ->
              node.broker()
                  .control(Caller.APPLICATION, new HostState(topic, host), this::answered));
    }
  }

  /** Returns whether this broker is registered and in service, and no restore is running. */
private boolean canDeclare() {
var broker = image.brokers().get(node.self());
return !image.backups().isClosed() && image.isRegistered(host) && broker != null && broker.eligible();
}

/** Reports persistent rejections, and schedules a check of whether the declaration must be repeated. */
private void answered(ControllerResponse response) {
    String work = "Declaring the topic " + declared.topic();
    if (!(response instanceof ControllerResponse.Failed failed)) {
      refusals.set(0);
      BackgroundFailures.get(system).clear(work);
    } else if (refusals.incrementAndGet() >= QUIET_REFUSALS) {
      BackgroundFailures.get(system).reportBriefly(work, failed.message());
      if (refusals.get() == QUIET_REFUSALS) {
        LOG.warn(
            "Node {} cannot declare the topic {} yet, and retries: {}",
            node.self(),
            declared.topic(),
            failed.message());
      }
    }
    later(RETRY_DELAY, this::checkAgain);
  }

  private synchronized void checkAgain() {
    isAsking = false;
    imageChanged(image);
  }

  private void later(Duration delay, Runnable task) {
    try {
      system.scheduler().scheduleOnce(delay, task, system.executionContext());
    } catch (IllegalStateException terminating) {
      LOG.debug(
          "Node {} is shutting down, and no longer declares {}", node.self(), declared.topic());
    }
  }

  /** Logs a problem if the topic has a different number of partitions, or a longer retention, than this node declared. */
  private void reportDifferences() {
    declared
        .conflictIn(image)
        .ifPresent(
            it ->
                LOG.error(
                    "Requests from node {} to these state machines will fail: {}",
                    node.self(),
                    it));
    DeclaredRetention own = declared.retention();
    DeclaredRetention kept = image.hosting(declared.topic()).newest();
    if (kept.eventsMs() > own.eventsMs() || kept.idempotencyMs() > own.idempotencyMs()) {
      LOG.warn(
          "Topic {} refuses the shorter retention of node {}, which may be rolled back. It keeps events for {} ms and idempotency keys for {} ms. To shorten these, raise the type's version above {}",
          declared.topic(),
          node.self(),
          kept.eventsMs(),
          kept.idempotencyMs(),
          kept.version());
    }
  }
}
