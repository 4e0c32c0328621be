package io.tidemark.internal.wire;

import akka.actor.ActorSelection;
import akka.actor.ActorSelectionMessage;
import akka.actor.Address;
import akka.actor.typed.ActorRef;
import akka.actor.typed.ActorSystem;
import akka.actor.typed.javadsl.Adapter;
import akka.cluster.Cluster;
import akka.cluster.ClusterEvent.CurrentClusterState;
import akka.remote.PriorityMessage;
import scala.collection.immutable.List$;

/**
 * Sends messages through Artery's control stream, beside Akka's own heartbeats. They do not wait
 * for the application's messages or serializers there, and may overtake other messages.
 * Thread-safe.
 *
 * <p>Heartbeats and lease renewals use this stream instead of a connection of their own, which
 * would keep renewing a node's lease while Akka could not reach that node.
 *
 * <p>Akka quarantines a node when this stream's queue is full. So use it only for messages whose
 * number does not grow with the load. Messages to a node that is unreachable or has not joined
 * could fill the queue, so they take the ordinary stream.
 */
public final class ArteryControlStream {
  /**
   * Artery chooses the control stream for a {@link PriorityMessage} inside a selection. The
   * serializer writes only the content, so no receiver sees this wrapper.
   */
  record Priority(ControlMessage content) implements ControlMessage, PriorityMessage {}

  private final ActorSystem<?> system;

  public ArteryControlStream(ActorSystem<?> system) {
    this.system = system;
  }

  /**
   * Sends a message through the control stream if its node is reachable, and otherwise through the
   * ordinary stream.
   */
  public void tell(ActorSelection recipient, ControlMessage message) {
    boolean hasPriority = isReachableMember(system, recipient.anchorPath().address());
    recipient.tell(hasPriority ? new Priority(message) : message, akka.actor.ActorRef.noSender());
  }

  /**
   * Sends a message to a specific actor, through the control stream if its node is reachable. The
   * message is wrapped in an empty selection that starts at the ref, so that it cannot reach a
   * later actor with the same path.
   */
  public <T extends ControlMessage> void tell(ActorRef<T> recipient, T message) {
    if (isReachableMember(system, recipient.path().address())) {
      var selection =
          new ActorSelectionMessage(new Priority(message), List$.MODULE$.empty(), false);
      Adapter.toClassic(recipient).tell(selection, akka.actor.ActorRef.noSender());
    } else {
      recipient.tell(message);
    }
  }

  /** Returns whether the address is that of another cluster member, which this node can reach. */
  public static boolean isReachableMember(ActorSystem<?> system, Address node) {
    if (node.hasLocalScope()) {
      return false;
    }
    Cluster cluster = Cluster.get(system);
    // Prefer the local failure detector, because gossip also marks a node as unreachable when only
    // its link to a third node is broken.
    if (cluster.failureDetector().isMonitoring(node)) {
      return cluster.failureDetector().isAvailable(node);
    }
    CurrentClusterState gossip = cluster.state();
    return gossip.members().exists(it -> it.address().equals(node))
        && !gossip.unreachable().exists(it -> it.address().equals(node));
  }

  /** Returns the message without its {@link Priority} wrapper, if it has one. */
  static Object unwrap(Object message) {
    return message instanceof Priority priority ? priority.content() : message;
  }
}
