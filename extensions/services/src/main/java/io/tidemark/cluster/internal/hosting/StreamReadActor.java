package io.tidemark.cluster.internal.hosting;

import static java.util.concurrent.TimeUnit.SECONDS;

import akka.actor.typed.ActorRef;
import akka.actor.typed.Behavior;
import akka.actor.typed.javadsl.AbstractBehavior;
import akka.actor.typed.javadsl.ActorContext;
import akka.actor.typed.javadsl.Behaviors;
import akka.actor.typed.javadsl.Receive;
import akka.actor.typed.javadsl.TimerScheduler;
import io.tidemark.client.internal.transport.ActorTransport;
import io.tidemark.internal.broker.access.BrokerApi;
import io.tidemark.internal.entityjournal.store.StreamReadCore;
import io.tidemark.internal.format.StreamWalk;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.protocol.replica.ReadStreamRequest;
import io.tidemark.internal.protocol.replica.ReadStreamResponse;
import io.tidemark.internal.security.Caller;
import io.tidemark.internal.wire.ReplicaMessage;
import java.time.Duration;
import java.util.function.Consumer;

/**
 * The actor through which a node reads entities' records from the replicas of a replicated journal,
 * for example during recovery. It supplies the messaging and timers for {@link StreamReadCore},
 * which chooses the replica and decides when to retry.
 */
final class StreamReadActor extends AbstractBehavior<Object> implements StreamReadCore.Port {
  /** The timeout of a request to the journal, including all retries. */
  static final long TIMEOUT_NANOS = SECONDS.toNanos(30);

  private static final long ATTEMPT_TIMEOUT_NANOS = SECONDS.toNanos(2);
  private static final Duration TICK_INTERVAL = Duration.ofMillis(25);

  /**
   * Requests one page of an entity's records. The timeout counts from when the caller made the
   * request, so it includes any wait for memory.
   */
  record Read(
      int partition,
      StreamWalk walk,
      long requestedAtNanos,
      Consumer<ReadStreamResponse> respond) {}

  private record Tick() {}

  private final TimerScheduler<Object> timers;
  private final int brokerId;
  private final BrokerApi broker;
  private final ActorTransport transport;
  private final StreamReadCore core;
  private final long originNanos = System.nanoTime();

  private StreamReadActor(
      ActorContext<Object> context,
      TimerScheduler<Object> timers,
      String topic,
      int brokerId,
      BrokerApi broker) {
    super(context);
    this.timers = timers;
    this.brokerId = brokerId;
    this.broker = broker;
    this.transport = new ActorTransport(context.getSystem());
    this.core = new StreamReadCore(topic, brokerId, ATTEMPT_TIMEOUT_NANOS, this);
  }

  static Behavior<Object> create(String topic, int brokerId, BrokerApi broker) {
    return Behaviors.withTimers(
        timers ->
            Behaviors.setup(
                context -> new StreamReadActor(context, timers, topic, brokerId, broker)));
  }

  @Override
  public Receive<Object> createReceive() {
    return newReceiveBuilder().onAnyMessage(this::on).build();
  }

  private Behavior<Object> on(Object message) {
    long nowNanos = System.nanoTime() - originNanos;
    if (message instanceof Read read) {
      core.read(
          read.partition(),
          read.walk(),
          read.respond(),
          nowNanos,
          read.requestedAtNanos() - originNanos + TIMEOUT_NANOS);
    } else if (message instanceof ReplicaMessage.Reply reply
        && reply.response() instanceof ReadStreamResponse page) {
      core.handleResponse(reply.requestId(), page, nowNanos);
    } else if (message instanceof Tick) {
      core.handleTimePassed(nowNanos);
    } else {
      throw new IllegalArgumentException("unknown message " + message);
    }
    if (!core.isIdle() && !timers.isTimerActive(new Tick())) {
      timers.startSingleTimer(new Tick(), TICK_INTERVAL);
    }
    return this;
  }

  @Override
  public MetadataImage image() {
    return broker.image();
  }

  @Override
  public void send(int targetBrokerId, long requestId, ReadStreamRequest request) {
    ActorRef<ReplicaMessage.Reply> replyTo = getContext().getSelf().narrow();
    var peer = image().brokers().get(targetBrokerId);
    if (targetBrokerId == brokerId) {
      broker.sendToReplica(
          Caller.APPLICATION, request, it -> replyTo.tell(new ReplicaMessage.Reply(requestId, it)));
    } else if (peer != null) {
      transport.tellReplica(peer.address(), new ReplicaMessage.Ask(requestId, request, replyTo));
    }
  }
}
