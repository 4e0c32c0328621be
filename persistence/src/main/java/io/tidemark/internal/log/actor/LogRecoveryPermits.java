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
import io.tidemark.internal.extension.ExtensionIds;
import io.tidemark.internal.supervision.FatalFailureMonitor;

/**
 * Lets the actors of replicas' logs recover even when Akka's limit on concurrent recoveries has
 * been reached. Entities that recover from Tidemark's replicated journal can take all of Akka's
 * permits while they wait for that journal's partitions. If the partitions' logs needed the same
 * permits, startup would deadlock.
 *
 * <p>This extension runs a second {@code RecoveryPermitter} just for logs. A log requests a permit
 * from both, starts with whichever arrives first, and returns one to each afterwards. A permitter
 * that gets a permit back before granting it admits one extra actor, and its count is corrected
 * when it reaches the log's request.
 */
final class LogRecoveryPermits implements Extension {
  private static final int PERMITS = 50;

  private static final AbstractExtensionId<LogRecoveryPermits> ID =
      ExtensionIds.classic(LogRecoveryPermits::createExtension);

  private static LogRecoveryPermits createExtension(ExtendedActorSystem system) {
    ActorRef permitter =
        system.systemActorOf(
            RecoveryPermitter$.MODULE$.props(PERMITS).withDispatcher("tidemark.dispatcher"),
            "tidemark-recovery-permitter");
    FatalFailureMonitor.get(system).watch(permitter);
    return new LogRecoveryPermits(permitter);
  }

  private final ActorRef permitter;

  private LogRecoveryPermits(ActorRef permitter) {
    this.permitter = permitter;
  }

  /**
   * Requests a recovery permit for a log's actor, and wraps its behavior so that only the first of
   * its two permits is delivered. The actor must call {@link #release} after its recovery, or stop.
   */
  @SuppressWarnings("unchecked")
  static <T> Behavior<T> request(ActorContext<T> context, Behavior<T> eventSourced) {
    tellPermitter(context, RecoveryPermitter.RequestRecoveryPermit$.MODULE$);
    return (Behavior<T>) Behaviors.intercept(FirstPermitOnly::new, (Behavior<Object>) eventSourced);
  }

  /** Gives back the permit of an actor that has completed its recovery. */
  static void release(ActorContext<?> context) {
    tellPermitter(context, RecoveryPermitter.ReturnRecoveryPermit$.MODULE$);
  }

  private static void tellPermitter(ActorContext<?> context, Object message) {
    ID.get(context.getSystem()).permitter.tell(message, Adapter.toClassic(context.getSelf()));
  }

  /** Drops the second permit, which Akka would log as unhandled. */
  private static final class FirstPermitOnly extends BehaviorInterceptor<Object, Object> {
    private boolean isGranted;

    @SuppressWarnings("unchecked")
    FirstPermitOnly() {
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
