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

  private static final long ATTEMPT_NANOS = SECONDS.toNanos(2);
  private static final Duration TICK = Duration.ofMillis(25);

  /** Requests one page of an entity's records. The timeout counts from when the caller made the request, so it includes any wait for memory. */
  record Read(int partition, StreamWalk walk, long askedAt, Consumer<ReadStreamResponse> result) {}

  private record Tick() {}

  private final TimerScheduler<Object> timers;
  private final int self;
  private final BrokerApi broker;
  private final ActorTransport transport;
  private final StreamReadCore core;
  private final long origin = System.nanoTime();

  private StreamReadActor(
      ActorContext<Object> context,
      TimerScheduler<Object> timers,
      String topic,
      int self,
      BrokerApi broker) {
    super(context);
    this.timers = timers;
    this.self = self;
    this.broker = broker;
    this.transport = new ActorTransport(context.getSystem());
    this.core = new StreamReadCore(topic, self, ATTEMPT_NANOS, this);
  }

  static Behavior<Object> create(String topic, int self, BrokerApi broker) {
    return Behaviors.withTimers(
        timers ->
            Behaviors.setup(context -> new StreamReadActor(context, timers, topic, self, broker)));
  }

  @Override
  public Receive<Object> createReceive() {
    return newReceiveBuilder().onAnyMessage(this::on).build();
  }

  private Behavior<Object> on(Object message) {
    long now = System.nanoTime() - origin;
    if (message instanceof Read read) {
      core.read(
          read.partition(),
          read.walk(),
          read.result(),
          now,
          read.askedAt() - origin + TIMEOUT_NANOS);
    } else if (message instanceof ReplicaMessage.Reply reply
        && reply.response() instanceof ReadStreamResponse page) {
      core.answered(reply.requestId(), page, now);
    } else if (message instanceof Tick) {
      core.timePassed(now);
    } else {
      throw new IllegalArgumentException("unknown message " + message);
    }
    if (!core.isIdle() && !timers.isTimerActive(new Tick())) {
      timers.startSingleTimer(new Tick(), TICK);
    }
    return this;
  }

  @Override
  public MetadataImage image() {
    return broker.image();
  }

  @Override
  public void send(int to, long id, ReadStreamRequest request) {
    ActorRef<ReplicaMessage.Reply> replies = getContext().getSelf().narrow();
    var peer = image().brokers().get(to);
    if (to == self) {
      broker.ask(Caller.APPLICATION, request, it -> replies.tell(new ReplicaMessage.Reply(id, it)));
    } else if (peer != null) {
      transport.tellReplica(peer.address(), new ReplicaMessage.Ask(id, request, replies));
    }
  }
}
