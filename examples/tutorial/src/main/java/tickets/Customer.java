package tickets;

import akka.actor.typed.ActorRef;
import akka.cluster.sharding.typed.javadsl.EntityTypeKey;
import akka.persistence.typed.PersistenceId;
import akka.persistence.typed.javadsl.CommandHandler;
import akka.persistence.typed.javadsl.Effect;
import akka.persistence.typed.javadsl.EventHandler;
import akka.persistence.typed.javadsl.EventSourcedBehavior;
import java.util.List;
import java.util.stream.Stream;

/** The tickets of one customer. */
final class Customer
    extends EventSourcedBehavior<Customer.Command, Customer.Added, Customer.Tickets> {
  static final EntityTypeKey<Command> TYPE = EntityTypeKey.create(Command.class, "Customer");

  /** application.conf binds it to Akka's serializer for JSON. */
  interface Json {}

  sealed interface Command extends Json {}

  record Add(String ticket, ActorRef<Tickets> replyTo) implements Command {}

  record Get(ActorRef<Tickets> replyTo) implements Command {}

  record Added(String ticket) implements Json {}

  record Tickets(List<String> all) implements Json {}

  Customer(String name) {
    super(PersistenceId.of(TYPE.name(), name));
  }

  @Override
  public Tickets emptyState() {
    return new Tickets(List.of());
  }

  @Override
  public CommandHandler<Command, Added, Tickets> commandHandler() {
    return newCommandHandlerBuilder()
        .forAnyState()
        .onCommand(Add.class, this::add)
        .onCommand(Get.class, (tickets, get) -> Effect().reply(get.replyTo(), tickets))
        .build();
  }

  private Effect<Added, Tickets> add(Tickets tickets, Add add) {
    if (tickets.all().contains(add.ticket())) {
      return Effect().reply(add.replyTo(), tickets);
    }
    return Effect().persist(new Added(add.ticket())).thenReply(add.replyTo(), after -> after);
  }

  @Override
  public EventHandler<Tickets, Added> eventHandler() {
    return (tickets, added) ->
        new Tickets(Stream.concat(tickets.all().stream(), Stream.of(added.ticket())).toList());
  }
}
