package io.tidemark.bench.overload;

import akka.actor.AbstractExtensionId;
import akka.actor.ActorSelection;
import akka.actor.ExtendedActorSystem;
import akka.actor.Extension;
import akka.actor.Props;
import akka.actor.typed.javadsl.Adapter;
import akka.cluster.sharding.ClusterSharding;
import akka.cluster.sharding.ShardRegion;
import akka.pattern.Patterns;
import akka.persistence.AbstractPersistentActor;
import io.tidemark.bench.accounts.NodeAddressLookup;
import io.tidemark.bench.machines.BenchMachinesExtension.Add;
import io.tidemark.bench.machines.BenchMachinesExtension.Added;
import io.tidemark.internal.cli.local.ProcessCluster;
import io.tidemark.machines.MachineSet;
import io.tidemark.machines.MachineType;
import io.tidemark.machines.Machines;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;

/**
 * An Akka extension that starts the counters for {@code bench overload} on each node, both as
 * replicated state machines and as sharded entities. Their command handlers sleep on purpose, so
 * that a client which shares the nodes' CPUs can still send ten times as many requests as they can
 * handle.
 */
public final class SlowCountersExtension extends AbstractExtensionId<Extension> {
  /** The system property with the time of a handler, in microseconds. */
  public static final String WORK = "bench.overload.work";

  public static final int COUNT = 120;

  /**
   * Tidemark does not shed the load of entities, so the caller rejects requests beyond this limit.
   * It allows one request to each counter at once. With the default options, even a single node can
   * work off this many requests in about half of the timeout.
   */
  static final int MAX_ENTITY_REQUESTS = 128;

  private static final String NAME = "slow";
  private static final long WORK_NANOS = 1_000L * Integer.getInteger(WORK, 0);

  /** A call through sharding takes far more CPU time, which must not become the limit. */
  private static final int ENTITY_FACTOR = 4;

  /**
   * On busy CPUs a thread wakes up late. The next handlers make up for that, or the capacity would
   * depend on what else runs on the host.
   */
  private static final AtomicLong OVERSLEPT = new AtomicLong();

  /** Like a partition of machines, the entities of a node do their work one at a time. */
  private static final Object WORKER = new Object();

  private static final MachineType<Added, Long> TYPE =
      MachineType.<Added, Long>of(NAME, 0L)
          .onCommand(
              Add.class,
              (sum, add, effect) -> {
                work(WORK_NANOS);
                return effect.persist(new Added(add.n())).thenReply(after -> after);
              })
          .onEvent(Added.class, (sum, added) -> sum + added.n())
          .withPartitions(3);

  /** Adds 1 to a counter, and returns its sum. */
  public interface Target {
    CompletionStage<Long> add(int counter, Duration timeout);
  }

  private static final class Entity extends AbstractPersistentActor {
    @Override
    public String persistenceId() {
      return NAME + "|" + getSelf().path().name();
    }

    @Override
    public Receive createReceiveRecover() {
      return receiveBuilder().matchAny(event -> {}).build();
    }

    @Override
    public Receive createReceive() {
      return receiveBuilder().match(Integer.class, this::add).build();
    }

    private void add(Integer counter) {
      synchronized (WORKER) {
        work(ENTITY_FACTOR * WORK_NANOS);
      }
      persist(counter, stored -> getSender().tell(lastSequenceNr(), getSelf()));
    }
  }

  private static void work(long nanos) {
    long end = System.nanoTime() + nanos - OVERSLEPT.getAndSet(0);
    for (long left = end - System.nanoTime(); left > 0; left = end - System.nanoTime()) {
      LockSupport.parkNanos(left);
    }
    OVERSLEPT.addAndGet(System.nanoTime() - end);
  }

  @Override
  public Extension createExtension(ExtendedActorSystem system) {
    Machines.get(Adapter.toTyped(system)).init(TYPE);
    ClusterSharding.get(system)
        .start(
            NAME,
            Props.create(Entity.class, Entity::new),
            new ShardRegion.HashCodeMessageExtractor(12) {
              @Override
              public String entityId(Object counter) {
                return counter.toString();
              }
            });
    return new Extension() {};
  }

  public static Target machines(ProcessCluster cluster) {
    MachineSet<?, Long> all =
        Machines.connect(cluster.system(), cluster.nodes().clientAddresses()).init(TYPE);
    return (counter, timeout) -> all.refFor("c" + counter).withTimeout(timeout).ask(new Add(1));
  }

  public static Target entities(ProcessCluster cluster) {
    var system = cluster.system().classicSystem();
    List<ActorSelection> regions =
        cluster.nodes().remotingAddresses().stream()
            .map(
                it ->
                    system.actorSelection(
                        NodeAddressLookup.of(system, it) + "/system/sharding/" + NAME))
            .toList();
    Semaphore permits = new Semaphore(MAX_ENTITY_REQUESTS);
    return (counter, timeout) -> {
      if (!permits.tryAcquire()) {
        return CompletableFuture.failedFuture(
            new RejectedExecutionException("Too many requests to entities are in flight"));
      }
      return Patterns.ask(regions.get(counter % regions.size()), counter, timeout)
          .whenComplete((sum, failure) -> permits.release())
          .thenApply(Long.class::cast);
    };
  }
}
