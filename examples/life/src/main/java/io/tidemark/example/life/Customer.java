package io.tidemark.example.life;

import akka.actor.typed.ActorRef;
import akka.cluster.sharding.typed.javadsl.EntityTypeKey;
import akka.persistence.typed.PersistenceId;
import akka.persistence.typed.javadsl.CommandHandler;
import akka.persistence.typed.javadsl.EventHandler;
import akka.persistence.typed.javadsl.EventSourcedBehavior;
import akka.persistence.typed.javadsl.RetentionCriteria;

/** An entity that keeps notes. It would keep a repeated note twice. */
final class Customer
    extends EventSourcedBehavior<Customer.Request, Customer.Noted, Customer.Notes> {
  static final EntityTypeKey<Request> TYPE = EntityTypeKey.create(Request.class, "Customer");

  /** application.conf binds it to Akka's serializer for JSON. */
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
            it -> Effect().persist(new Noted(it.id)).thenReply(it.replyTo, after -> "Done"))
        .onCommand(Read.class, (notes, it) -> Effect().reply(it.replyTo, notes.lines))
        .build();
  }

  @Override
  public EventHandler<Notes, Noted> eventHandler() {
    return (notes, it) -> new Notes(notes.lines + "noted " + it.id + "\n");
  }

  @Override
  public RetentionCriteria retentionCriteria() {
    return RetentionCriteria.snapshotEvery(20, 2).withDeleteEventsOnSnapshot();
  }
}
