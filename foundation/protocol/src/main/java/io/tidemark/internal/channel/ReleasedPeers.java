package io.tidemark.internal.channel;

import static java.util.concurrent.TimeUnit.MILLISECONDS;

import akka.actor.ActorIdentity;
import akka.actor.ActorSelection;
import akka.actor.Address;
import akka.actor.Identify;
import akka.actor.typed.ActorRef;
import akka.actor.typed.ActorSystem;
import akka.actor.typed.DispatcherSelector;
import akka.pattern.Patterns;
import io.tidemark.internal.dispatch.ForeignStages;
import io.tidemark.internal.protocol.controller.ControllerRequest;
import io.tidemark.internal.protocol.controller.ControllerResponse;
import io.tidemark.internal.supervision.ActorFailurePolicy;
import io.tidemark.internal.wire.ArteryControlStream;
import io.tidemark.internal.wire.BrokerMessage;
import io.tidemark.internal.wire.ControlMessage;
import io.tidemark.internal.wire.DataMessageCodec;
import io.tidemark.internal.wire.ReplicaMessage;
import io.tidemark.internal.wire.ReplicaMessage.Ask;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;

/**
 * Exchanges messages with nodes of Tidemark 0.1.0 through Akka's remoting, during a rolling upgrade.
 * To them, this node looks like one that has disabled its data connections. This class is
 * thread-safe.
 */
final class ReleasedPeers {
  private static final long PROBE_INTERVAL_NANOS = MILLISECONDS.toNanos(500);
  private static final Duration PROBE_TIMEOUT = Duration.ofSeconds(10);
  private static final String RECEIVER_PATH = "/system/" + ReplicaRequestReceiver.NAME;

  private final ActorSystem<?> system;
  private final ArteryControlStream controlStream;
  private final ArteryBacklog backlog = new ArteryBacklog();
  private final Map<Address, Long> probedAtNanos = new ConcurrentHashMap<>();

  /** Whether each node that has answered a probe accepts messages through Akka's remoting. */
  private final Map<Address, Boolean> acceptsRemoting = new ConcurrentHashMap<>();

  ReleasedPeers(ActorSystem<?> system) {
    this.system = system;
    this.controlStream = new ArteryControlStream(system);
  }

  void listen(Consumer<Ask> replicas) {
    Consumer<Ask> handler =
        request -> {
          backlog.recordContact(request.replyTo().path().address());
          replicas.accept(request);
        };
    system.systemActorOf(
        ActorFailurePolicy.RESTART.supervise(
            ReplicaRequestReceiver.create(handler, /* dataPort= */ 0)),
        ReplicaRequestReceiver.NAME,
        DispatcherSelector.fromConfig("tidemark.dispatcher"));
  }

  /** Returns whether the node is known to accept messages through Akka's remoting. */
  boolean hasAnswered(Address node) {
    probeIfDue(node);
    return acceptsRemoting.getOrDefault(node, false);
  }

  /** Sends a request, or returns false if the node is known not to accept it this way. */
  boolean trySend(Address node, Object request) {
    probeIfDue(node);
    if (!acceptsRemoting.getOrDefault(node, true)) {
      return false;
    }
    if (request instanceof Ask) {
      tellIfRoom(node, request, () -> tell(select(node, RECEIVER_PATH), request));
    } else if (request instanceof BrokerMessage) {
      tell(select(node, "/system/tidemark/broker"), request);
    } else if (isUrgent(request)) {
      controlStream.tell(select(node, "/system/tidemark/controller"), (ControlMessage) request);
    } else {
      tell(select(node, "/system/tidemark/controller"), request);
    }
    return true;
  }

  void reply(ActorRef<Object> requester, Object message) {
    if (isUrgent(message)) {
      controlStream.tell(requester.<ControlMessage>narrow(), (ControlMessage) message);
    } else {
      tellIfRoom(requester.path().address(), message, () -> requester.tell(message));
    }
  }

  private void tellIfRoom(Address node, Object message, Runnable tell) {
    if (!(message instanceof ReplicaMessage.Data data)
        || backlog.tryAdd(node, DataMessageCodec.tailOf(data).remaining())) {
      tell.run();
    }
  }

  /** Returns whether a message must overtake records, because an election or a session needs it. */
  private static boolean isUrgent(Object message) {
    return switch (message) {
      case ReplicaMessage.FromQuorumMember _ -> true;
      case ReplicaMessage.ControllerAsk ask ->
          ask.request() instanceof ControllerRequest.Heartbeat
              || ask.request() instanceof ControllerRequest.ConfirmSession;
      case ReplicaMessage.ControllerAnswered answer ->
          answer.response() instanceof ControllerResponse.HeartbeatAnswered
              || answer.response() instanceof ControllerResponse.SessionConfirmed;
      default -> false;
    };
  }

  private void probeIfDue(Address node) {
    long now = System.nanoTime();
    Long previous = probedAtNanos.get(node);
    if (previous != null && now - previous < PROBE_INTERVAL_NANOS) {
      return;
    }
    probedAtNanos.put(node, now);
    try {
      var _ =
          ForeignStages.detachInline(
                  Patterns.ask(select(node, RECEIVER_PATH), new Identify(0), PROBE_TIMEOUT))
              .thenAccept(
                  answer -> {
                    acceptsRemoting.put(node, ((ActorIdentity) answer).getActorRef().isPresent());
                    backlog.recordContact(node);
                  });
    } catch (IllegalStateException schedulerHasStopped) {
      // This actor system terminates.
      return;
    }
  }

  private ActorSelection select(Address node, String path) {
    return system.classicSystem().actorSelection(node + path);
  }

  private static void tell(ActorSelection recipient, Object message) {
    recipient.tell(message, akka.actor.ActorRef.noSender());
  }
}
