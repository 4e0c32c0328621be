package io.tidemark.example.life;

import akka.actor.typed.ActorRef;
import akka.cluster.sharding.typed.javadsl.EntityTypeKey;
import akka.persistence.typed.PersistenceId;
import akka.persistence.typed.javadsl.CommandHandler;
import akka.persistence.typed.javadsl.EventHandler;
import akka.persistence.typed.javadsl.EventSourcedBehavior;
import akka.persistence.typed.javadsl.RetentionCriteria;

/**
 * An event-sourced entity that stores notes. It is deliberately not idempotent, so an event that is
 * stored twice shows up as a duplicate line.
 */
final class Customer
    extends EventSourcedBehavior<Customer.Request, Customer.Noted, Customer.Notes> {
  static final EntityTypeKey<Request> TYPE = EntityTypeKey.create(Request.class, "Customer");

  /** Marks the classes that {@code application.conf} binds to the JSON serializer. */
  interface Json {}

  sealed interface Request extends Json {}

  record Note(long id, ActorRef<String> replyTo) implements Request {}

  record Read(ActorRef<String> replyTo) implements Request {}

  record Noted(long id) implements Json {}

  record Notes(String lines) implements Json {}

  Customer(String name) {
    super(PersistenceId.of(TYPE.name(), name));
  }

  @Override
  public Notes emptyState() {
    return new Notes("");
  }

  @Override
  public CommandHandler<Request, Noted, Notes> commandHandler() {
    return newCommandHandlerBuilder()
        .forAnyState()
        .onCommand(
            Note.class,
            command ->
                Effect().persist(new Noted(command.id)).thenReply(command.replyTo, after -> "Done"))
        .onCommand(Read.class, (notes, command) -> Effect().reply(command.replyTo, notes.lines))
        .build();
  }

  @Override
  public EventHandler<Notes, Noted> eventHandler() {
    return (notes, event) -> new Notes(notes.lines + "noted " + event.id + "\n");
  }

  @Override
  public RetentionCriteria retentionCriteria() {
    return RetentionCriteria.snapshotEvery(20, 2).withDeleteEventsOnSnapshot();
  }
}
