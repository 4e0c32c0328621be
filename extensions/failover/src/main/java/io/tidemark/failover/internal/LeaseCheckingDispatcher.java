package io.tidemark.failover.internal;

import akka.actor.ActorCell;
import akka.actor.ActorContext;
import akka.actor.ActorRefWithCell;
import akka.dispatch.Dispatcher;
import akka.dispatch.ExecutorServiceFactory;
import akka.dispatch.MessageDispatcherConfigurator;
import io.tidemark.internal.dispatch.ExecutorServiceWrapper;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.atomic.AtomicReference;
import scala.concurrent.duration.Duration;

/**
 * A dispatcher that pauses entities with a custom mailbox when the node's lease expires. The lease
 * is the controller quorum's time-limited permission to run sharded entities and singletons, and
 * keeps them from running on two nodes. Tidemark's own mailbox checks it, but a custom mailbox does
 * not. Until the first entity or child of an entity with such a mailbox starts, this class behaves
 * like Akka's dispatcher.
 *
 * <p>From then on, an actor handles only one message each time that it is scheduled. Before each
 * such run, the dispatcher suspends those entities and children if the lease has expired. Akka
 * handles a suspension before any ordinary message. A timer could not achieve this, because after a
 * pause of the process the entities may wake up before the timer does.
 */
final class LeaseCheckingDispatcher extends Dispatcher implements CustomMailboxGuard.ChecksLease {
  /**
   * The source of the lease's state. It holds null until the first actor starts for which this
   * dispatcher must check the lease.
   */
  private final AtomicReference<EntityLeaseGate> gate;

  /**
   * Creates a dispatcher that belongs to {@code owner}, with the settings and the executor of
   * {@code template}.
   */
  LeaseCheckingDispatcher(
      MessageDispatcherConfigurator owner, MessageDispatcherConfigurator template) {
    this(owner, template, new AtomicReference<>());
  }

  private LeaseCheckingDispatcher(
      MessageDispatcherConfigurator owner,
      MessageDispatcherConfigurator template,
      AtomicReference<EntityLeaseGate> gate) {
    super(
        owner,
        template.config().getString("id"),
        template.config().getInt("throughput"),
        Duration.fromNanos(template.config().getDuration("throughput-deadline-time").toNanos()),
        (id, threads) -> {
          ExecutorServiceFactory poolFactory =
              template.configureExecutor().createExecutorServiceFactory(id, threads);
          return () -> new LeaseCheckingExecutor(poolFactory.createExecutorService(), gate);
        },
        Duration.fromNanos(template.config().getDuration("shutdown-timeout").toNanos()));
    this.gate = gate;
  }

  @Override
  public int throughput() {
    return gate.get() == null ? super.throughput() : 1;
  }

  /**
   * Begins to check the lease for a new actor, if it is an entity or an entity's descendant and has
   * a custom mailbox. Akka calls this method before it runs the actor for the first time.
   */
  @Override
  public void register(ActorCell cell) {
    super.register(cell);
    if (((ActorContext) cell).self() instanceof ActorRefWithCell actor
        && EntityTree.isEntityOrDescendant(actor)) {
      EntityLeaseGate leaseGate = EntityLeaseGate.of(actor.underlying().system());
      if (leaseGate.customMailboxGuard().needsDispatcherCheck(actor)) {
        leaseGate.customMailboxGuard().markProtected(actor);
        leaseGate.customMailboxGuard().startGuarding(actor);
        gate.set(leaseGate);
      }
    }
  }

  @Override
  public void unregister(ActorCell cell) {
    EntityLeaseGate leaseGate = gate.get();
    if (leaseGate != null && ((ActorContext) cell).self() instanceof ActorRefWithCell actor) {
      leaseGate.customMailboxGuard().stopGuarding(actor);
    }
    super.unregister(cell);
  }

  private static final class LeaseCheckingExecutor extends ExecutorServiceWrapper {
    private final AtomicReference<EntityLeaseGate> gate;

    LeaseCheckingExecutor(ExecutorService pool, AtomicReference<EntityLeaseGate> gate) {
      super(pool);
      this.gate = gate;
    }

    @Override
    public void execute(Runnable task) {
      EntityLeaseGate leaseGate = gate.get();
      pool.execute(leaseGate == null ? task : () -> checkLeaseAndRun(leaseGate, task));
    }

    private static void checkLeaseAndRun(EntityLeaseGate leaseGate, Runnable task) {
      if (!leaseGate.isOpen()) {
        leaseGate.customMailboxGuard().enforceLease(leaseGate::isOpen);
      }
      task.run();
    }
  }
}
