package io.tidemark.internal.log.actor;

import akka.actor.AbstractExtensionId;
import akka.actor.ActorRef;
import akka.actor.ExtendedActorSystem;
import akka.actor.Extension;
import akka.actor.typed.Behavior;
import akka.actor.typed.BehaviorInterceptor;
import akka.actor.typed.TypedActorContext;
import akka.actor.typed.javadsl.ActorContext;
import akka.actor.typed.javadsl.Adapter;
import akka.actor.typed.javadsl.Behaviors;
import akka.persistence.RecoveryPermitter;
import akka.persistence.RecoveryPermitter$;
import io.tidemark.internal.supervision.FatalFailureMonitor;

/**
 * A second queue for permits to recover, which only logs use. Akka has one queue for all persistent
 * actors. Entities that wait for the replicated journal fill it, so that journal's own logs could
 * never start.
 *
 * <p>A log waits in both queues, uses the first permit, and returns one to each. A queue that gets
 * a permit back early lets the next actor in, and is even again when it reaches the log's place.
 */
final class LogRecoveryPermits implements Extension {
  private static final int PERMITS = 50;

  private static final class Id extends AbstractExtensionId<LogRecoveryPermits> {
    private static final Id INSTANCE = new Id();

    @Override
    public LogRecoveryPermits createExtension(ExtendedActorSystem system) {
      ActorRef permitter =
          system.systemActorOf(
              RecoveryPermitter$.MODULE$.props(PERMITS).withDispatcher("tidemark.dispatcher"),
              "tidemark-recovery-permitter");
      FatalFailureMonitor.get(system).watch(permitter);
      return new LogRecoveryPermits(permitter);
    }
  }

  private final ActorRef permitter;

  private LogRecoveryPermits(ActorRef permitter) {
    this.permitter = permitter;
  }

  /** Asks for a permit. The actor must call {@link #release} after its recovery, or stop. */
  @SuppressWarnings("unchecked")
  static <T> Behavior<T> request(ActorContext<T> context, Behavior<T> eventSourced) {
    tell(context, RecoveryPermitter.RequestRecoveryPermit$.MODULE$);
    return (Behavior<T>) Behaviors.intercept(FirstPermit::new, (Behavior<Object>) eventSourced);
  }

  static void release(ActorContext<?> context) {
    tell(context, RecoveryPermitter.ReturnRecoveryPermit$.MODULE$);
  }

  private static void tell(ActorContext<?> context, Object message) {
    Id.INSTANCE
        .get(context.getSystem())
        .permitter
        .tell(message, Adapter.toClassic(context.getSelf()));
  }

  /** Drops the second permit, which Akka would log as unhandled. */
  private static final class FirstPermit extends BehaviorInterceptor<Object, Object> {
    private boolean isGranted;

    @SuppressWarnings("unchecked")
    FirstPermit() {
      super((Class<Object>) (Class<?>) RecoveryPermitter.RecoveryPermitGranted$.class);
    }

    @Override
    public Behavior<Object> aroundReceive(
        TypedActorContext<Object> context, Object permit, ReceiveTarget<Object> target) {
      if (isGranted) {
        return Behaviors.same();
      }
      isGranted = true;
      return target.apply(context, permit);
    }
  }
}
