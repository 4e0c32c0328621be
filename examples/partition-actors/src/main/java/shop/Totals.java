package shop;

import static io.tidemark.client.StartPosition.BEGINNING;

import akka.actor.typed.ActorRef;
import akka.actor.typed.Behavior;
import akka.actor.typed.javadsl.Behaviors;
import akka.actor.typed.javadsl.TimerScheduler;
import akka.cluster.sharding.typed.javadsl.EntityTypeKey;
import io.tidemark.client.ActorConsumer;
import io.tidemark.client.PartitionEvent;
import io.tidemark.client.ProducerRecord;
import io.tidemark.client.StartPosition;
import io.tidemark.client.TopicPartition;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;

/**
 * The actor that adds up the orders of one partition for each customer.
 *
 * <p>It saves the totals and its position together, in a single record. Whichever saved record a
 * successor loads, the totals include exactly the orders before that position, so a crash at any
 * moment neither loses an order nor counts it twice.
 */
record Totals(Topics topics, TopicPartition orders, TimerScheduler<Totals.Command> timers) {
  sealed interface Command {}

  record GetTotal(String customer, ActorRef<Long> replyTo) implements Command, Json {}

  private record Consumed(PartitionEvent<String, Long> event) implements Command {}

  private record Save() implements Command {}

  record State(Map<String, Long> centsByCustomer, StartPosition.At position) {}

  static final EntityTypeKey<Command> TYPE = EntityTypeKey.create(Command.class, "Totals");

  static Behavior<Command> create(Topics topics, TopicPartition orders) {
    TopicPartition saved = new TopicPartition(Topics.TOTALS, orders.partition());
    return Behaviors.withTimers(
        timers ->
            ActorConsumer.load(topics.totals(), saved, new Totals(topics, orders, timers)::resume));
  }

  private Behavior<Command> resume(Map<String, State> saved) {
    State state = saved.getOrDefault(orders.toString(), new State(new HashMap<>(), BEGINNING));
    return ActorConsumer.consume(
        topics.orders(), orders, state.position(), Consumed::new, running(state, false));
  }

  /** Ignores queries while the totals are out of date. Their senders repeat them. */
  private Behavior<Command> running(State state, boolean isCaughtUp) {
    return Behaviors.receive(Command.class)
        .onMessage(Consumed.class, consumed -> onConsumed(consumed, state, isCaughtUp))
        .onMessage(GetTotal.class, query -> isCaughtUp, query -> onGetTotal(query, state))
        .onMessage(Save.class, save -> onSave(state))
        .build();
  }

  private Behavior<Command> onConsumed(Consumed consumed, State state, boolean isCaughtUp) {
    if (consumed.event() instanceof PartitionEvent.Received<String, Long> order) {
      state.centsByCustomer().merge(order.record().key(), order.record().value(), Long::sum);
      if (!timers.isTimerActive(new Save())) {
        timers.startSingleTimer(new Save(), Duration.ofSeconds(1));
      }
      order.requestNext();
      return running(new State(state.centsByCustomer(), order.record().nextPosition()), isCaughtUp);
    }
    // The third kind of event is PositionLost. Ignoring it fails the actor, so no order is skipped.
    return running(state, consumed.event() instanceof PartitionEvent.CaughtUp);
  }

  private Behavior<Command> onGetTotal(GetTotal query, State state) {
    query.replyTo().tell(state.centsByCustomer().getOrDefault(query.customer(), 0L));
    return Behaviors.same();
  }

  private Behavior<Command> onSave(State state) {
    topics.save(new ProducerRecord<>(Topics.TOTALS, orders.partition(), orders.toString(), state));
    return Behaviors.same();
  }
}
