package shop;

import akka.actor.typed.ActorRef;
import akka.actor.typed.Behavior;
import akka.actor.typed.javadsl.ActorContext;
import akka.actor.typed.javadsl.Behaviors;
import akka.pattern.StatusReply;
import io.tidemark.client.Producer;
import io.tidemark.client.ProducerRecord;
import io.tidemark.client.RecordMetadata;

/**
 * The actor that writes the orders which its node receives. It is not sharded, because a message to
 * another node can be lost, and repeating it could place the order twice. The producer repeats a
 * write by itself, without a duplicate.
 */
record OrderDesk(ActorContext<OrderDesk.Command> context, Producer<String, Long> producer) {
  sealed interface Command {}

  record PlaceOrder(String customer, long cents, ActorRef<StatusReply<RecordMetadata>> replyTo)
      implements Command {}

  private record Written(PlaceOrder order, RecordMetadata record) implements Command {}

  private record WriteFailed(PlaceOrder order, Throwable failure) implements Command {}

  static Behavior<Command> create(Producer<String, Long> producer) {
    return Behaviors.setup(context -> new OrderDesk(context, producer).running());
  }

  private Behavior<Command> running() {
    return Behaviors.receive(Command.class)
        .onMessage(PlaceOrder.class, this::onPlaceOrder)
        .onMessage(Written.class, this::onWritten)
        .onMessage(WriteFailed.class, this::onWriteFailed)
        .build();
  }

  private Behavior<Command> onPlaceOrder(PlaceOrder order) {
    context.pipeToSelf(
        producer.send(new ProducerRecord<>(Topics.ORDERS, order.customer(), order.cents())),
        (record, failure) ->
            failure == null ? new Written(order, record) : new WriteFailed(order, failure));
    return Behaviors.same();
  }

  private Behavior<Command> onWritten(Written written) {
    written.order().replyTo().tell(StatusReply.success(written.record()));
    return Behaviors.same();
  }

  private Behavior<Command> onWriteFailed(WriteFailed failed) {
    failed.order().replyTo().tell(StatusReply.error(failed.failure()));
    return Behaviors.same();
  }
}
