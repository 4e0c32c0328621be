package io.tidemark.recipes;

import akka.Done;
import akka.NotUsed;
import akka.actor.ClassicActorSystemProvider;
import akka.actor.CoordinatedShutdown;
import akka.actor.typed.ActorSystem;
import akka.actor.typed.DispatcherSelector;
import akka.actor.typed.Extension;
import akka.actor.typed.ExtensionId;
import akka.actor.typed.javadsl.Adapter;
import akka.annotation.ApiMayChange;
import akka.stream.javadsl.Source;
import io.tidemark.client.internal.ActorSpawner;
import io.tidemark.cluster.internal.hosting.Services;
import io.tidemark.cluster.internal.node.Node;
import io.tidemark.internal.dispatch.ApplicationDispatcher;
import io.tidemark.internal.dispatch.ElasticThreadPool;
import io.tidemark.internal.dispatch.ForeignStages;
import io.tidemark.internal.extension.ExtensionIds;
import io.tidemark.internal.supervision.ActorFailurePolicy;
import io.tidemark.internal.supervision.LateShutdownTasks;
import io.tidemark.machines.MachineRef;
import io.tidemark.machines.MachineSet;
import io.tidemark.machines.Machines;
import io.tidemark.recipes.internal.LockMachine;
import io.tidemark.recipes.internal.LockWaiters;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;

/**
 * Cluster-wide named locks with fencing tokens. This class is thread-safe.
 *
 * <pre>{@code
 * FencedLock lock = Locks.get(system).acquire("report", Duration.ofSeconds(10));
 * lock.granted()
 *     .thenCompose(token -> storage.write(report, token))
 *     .whenComplete((written, failure) -> lock.release());
 * }</pre>
 *
 * <p>The duration is the time to live, for which others wait if the holder crashes. Locks are
 * granted in order of arrival and are not reentrant. Each lock accepts up to 1,000 claims (callers
 * that hold it or wait for it) at a time. The locks are stored in the topic {@code
 * __machines.locks}.
 *
 * <p>If a lock's queue grows so long that callers time out just as their turn comes, nobody gets to
 * use the lock. When that happens to five waiters in a row while new claims keep arriving, the lock
 * counts as overloaded. It then keeps its queue short by failing excess claims with a {@link
 * java.util.concurrent.RejectedExecutionException}. The overload ends when no claim has been
 * rejected for 10 seconds, or the lock has not changed hands for 10 seconds.
 *
 * <p>A lock's name has 1 to 1,000 characters, and all methods throw an {@link
 * IllegalArgumentException} for other names. If a request to the cluster fails, stages fail with a
 * {@link io.tidemark.machines.MachineException}.
 */
@ApiMayChange
public final class Locks implements Extension {
  static final Duration MIN_TIME_TO_LIVE = Duration.ofMillis(100);
  static final Duration MAX_TIME_TO_LIVE = Duration.ofDays(1);
  private static final int RENEWALS_PER_TIME_TO_LIVE = 4;

  private static final ExtensionId<Locks> ID =
      ExtensionIds.typed(
          system ->
              new Locks(
                  system,
                  Machines.get(system),
                  Services.of(Node.of(system))::whenSideEffectsAllowed));

  private record Holder(String address, long token) implements LockHolder {}

  final ActorSystem<?> system;
  final Machines machines;
  final ActorSpawner spawner;
  final ElasticThreadPool pool;
  private final MachineSet<?, LockMachine.Queue> lockMachines;

  /** The claims that the application has made directly. */
  private final OpenLockClaims applicationClaims = new OpenLockClaims();

  private final LockWaiters waiters;

  /**
   * The claims of elections, jobs and leases. A shutdown releases them in a late phase, because the
   * work that they protect, such as a cluster singleton, must stop first.
   */
  final OpenLockClaims managedClaims = new OpenLockClaims();

  /** The started jobs, by name. */
  final Map<String, Object> jobs = new ConcurrentHashMap<>();

  /** Its stages complete when this node's leader elections are not paused by a restore. */
  final Supplier<CompletionStage<Done>> restoreFinished;

  private Locks(
      ActorSystem<?> system, Machines machines, Supplier<CompletionStage<Done>> restoreFinished) {
    this.restoreFinished = restoreFinished;
    this.system = system;
    this.pool = ApplicationDispatcher.pool(system);
    this.machines = machines;
    this.lockMachines = machines.init(LockMachine.TYPE);
    this.spawner =
        new ActorSpawner(
            system,
            "tidemark-locks-" + UUID.randomUUID(),
            DispatcherSelector.fromConfig("tidemark.control-dispatcher"));
    this.waiters = new LockWaiters(system);
    LateShutdownTasks.get(system).add(applicationClaims::close);
    // A lease can also protect a shard coordinator, which outlives the entities and singletons.
    CoordinatedShutdown.get(system)
        .addTask(
            CoordinatedShutdown.PhaseClusterExitingDone(),
            "tidemark-release-locks",
            managedClaims::close);
  }

  /**
   * Returns the locks for a node's actor system. Call it on every node during startup, even on
   * nodes that acquire no locks, because the nodes host the locks' state.
   */
  public static Locks get(ClassicActorSystemProvider system) {
    return ID.apply(Adapter.toTyped(system.classicSystem()));
  }

  /**
   * Creates access to the locks for an application outside the cluster. Create one instance and
   * share it.
   *
   * @param machines the result of {@link Machines#connect}
   */
  public static Locks of(ClassicActorSystemProvider system, Machines machines) {
    return new Locks(
        Adapter.toTyped(system.classicSystem()),
        machines,
        () -> CompletableFuture.completedFuture(Done.done()));
  }

  /**
   * Joins the lock's queue and returns immediately. Wait for {@link FencedLock#granted}, and always
   * call {@link FencedLock#release} afterwards. A graceful shutdown releases the claim after this
   * node's sharded entities and singletons have stopped.
   *
   * @param timeToLive how long others must wait if the holder crashes, from 100 ms to one day. The
   *     holder loses the lock if no renewal succeeds for 90% of this time
   * @throws IllegalArgumentException if the time to live is out of range
   */
  public FencedLock acquire(String name, Duration timeToLive) {
    return startClaim(
        name, timeToLive, timeToLive.dividedBy(RENEWALS_PER_TIME_TO_LIVE), true, applicationClaims);
  }

  /**
   * Acquires a lock for an election or job, which releases it itself during a graceful shutdown.
   */
  FencedLock acquireManaged(String name, Duration timeToLive) {
    return startClaim(
        name, timeToLive, timeToLive.dividedBy(RENEWALS_PER_TIME_TO_LIVE), true, managedClaims);
  }

  /**
   * Like {@link #acquire}, but does not queue behind another holder. As with {@link
   * FencedLock#granted}, the claim ends if you cancel the stage or let it time out. The stage fails
   * if the cluster takes longer than the time to live to answer.
   *
   * @return the granted lock, or empty if another claim holds it
   */
  public CompletionStage<Optional<FencedLock>> tryAcquire(String name, Duration timeToLive) {
    FencedLock lock =
        startClaim(
            name,
            timeToLive,
            timeToLive.dividedBy(RENEWALS_PER_TIME_TO_LIVE),
            false,
            applicationClaims);
    // Report an empty result only if another claim holds the lock. A claim that was ended by a
    // shutdown must fail instead, because the lock may be free.
    return lock.releaseIfAbandoned(
        pool.deliver(
            grantedOrEmpty(lock)
                .thenCompose(
                    it ->
                        lock.isHeldByAnother()
                            ? CompletableFuture.completedFuture(it)
                            : lock.granted.thenApply(token -> it))));
  }

  /**
   * Returns a stage that completes with the lock when it is granted, or empty if the claim is
   * cancelled first.
   */
  static CompletionStage<Optional<FencedLock>> grantedOrEmpty(FencedLock lock) {
    return lock.granted
        .thenApply(token -> Optional.of(lock))
        .exceptionallyCompose(
            failure ->
                failure.getCause() instanceof CancellationException
                    ? CompletableFuture.completedFuture(Optional.empty())
                    : CompletableFuture.failedFuture(failure));
  }

  /**
   * Reads the lock's holder linearizably. A holder that has crashed is reported until its time to
   * live expires.
   *
   * @return the holder, or empty if the lock is free
   */
  public CompletionStage<Optional<LockHolder>> holder(String name) {
    return lockMachines.refFor(name).ask(new LockMachine.GetHead()).thenApply(Locks::holderOf);
  }

  /**
   * Emits the lock's current holder and then each change, with an empty value while the lock is
   * free. Holders that follow each other quickly may be skipped.
   */
  public Source<Optional<LockHolder>, NotUsed> watch(String name) {
    return lockMachines.refFor(name).watch(new LockMachine.GetHead()).map(Locks::holderOf);
  }

  /**
   * Takes a lock away from its holder, for example when an operator finds that the holder is stuck.
   * The holder notices within 5 seconds, at its next renewal, and the next waiter then obtains the
   * lock.
   *
   * <p>If the holder is unreachable, the lock passes on after at most 10 seconds. A holder with a
   * longer time to live may then still believe that it has the lock, and only the fencing token
   * protects your resource.
   *
   * @return a stage that completes with the former holder once it has lost the lock, or with an
   *     empty value if the lock was free
   */
  public CompletionStage<Optional<LockHolder>> forceRelease(String name) {
    return pool.deliver(
        lockMachines
            .refFor(name)
            .ask(new LockMachine.Revoke())
            .thenApply(Locks::holderOf)
            .thenCompose(
                formerHolder ->
                    ForeignStages.detach(
                            watch(name)
                                .takeWhile(it -> it.isPresent() && it.equals(formerHolder))
                                .run(system))
                        .thenApply(done -> formerHolder)));
  }

  private static Optional<LockHolder> holderOf(LockMachine.Head head) {
    return head.token() == LockMachine.NO_TOKEN
        ? Optional.empty()
        : Optional.of(new Holder(head.claim().split(" ", 2)[0], head.token()));
  }

  /**
   * Starts a claim with a unique ID, so that a restarted node cannot mistake its previous process's
   * lock for its own.
   *
   * @param waits whether the claim queues behind another holder
   * @param openClaims the set that releases the claim when the node shuts down
   */
  FencedLock startClaim(
      String name,
      Duration timeToLive,
      Duration renewalInterval,
      boolean waits,
      OpenLockClaims openClaims) {
    validate(name, timeToLive);
    MachineRef<LockMachine.Queue> machine = lockMachines.refFor(name);
    String id = system.address() + " " + UUID.randomUUID();
    FencedLock lock = new FencedLock(name, pool);
    var acquire = new LockMachine.Acquire(id, timeToLive.toMillis(), waits);
    openClaims.add(lock);
    spawner
        .spawn(
            ActorFailurePolicy.OWNER_DECIDES.supervise(
                LockClaimActor.create(
                    new LockClaimActor.Setup(machine, acquire, renewalInterval, lock, waiters))))
        .whenComplete(
            (actor, failure) -> {
              if (failure != null) {
                lock.granted.completeExceptionally(failure);
                lock.ended.complete(Done.done());
                lock.released.complete(Done.done());
              }
            });
    return lock;
  }

  /** Validates a lock's name and time to live, so that a mistake throws on the caller's thread. */
  void validate(String name, Duration timeToLive) {
    lockMachines.refFor(name);
    if (timeToLive.compareTo(MIN_TIME_TO_LIVE) < 0 || timeToLive.compareTo(MAX_TIME_TO_LIVE) > 0) {
      throw new IllegalArgumentException(
          "lock '%s' has the time to live %s; allowed: 100 ms to a day"
              .formatted(name, timeToLive));
    }
  }
}
