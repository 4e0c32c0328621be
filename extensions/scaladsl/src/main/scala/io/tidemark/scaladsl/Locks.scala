package io.tidemark.scaladsl

import akka.annotation.ApiMayChange
import akka.actor.ClassicActorSystemProvider
import akka.actor.typed.Behavior
import akka.stream.scaladsl.Source
import akka.{Done, NotUsed}
import io.tidemark.recipes
import io.tidemark.recipes.{LockHolder, Schedule}
import io.tidemark.scaladsl.internal.Conversions._
import java.time.Instant
import scala.concurrent.Future
import scala.concurrent.duration.FiniteDuration
import scala.jdk.FutureConverters._
import scala.jdk.OptionConverters._

/**
 * Provides distributed locks with fencing tokens, which let a resource reject a former holder. See
 * `io.tidemark.recipes.Locks` for the full contract.
 */
@ApiMayChange
final class Locks private (val asJava: recipes.Locks) {

  /**
   * Joins the lock's queue and returns the claim immediately. Wait for the claim's `granted` before
   * you use the resource.
   */
  def acquire(name: String, timeToLive: FiniteDuration): FencedLock = new FencedLock(asJava.acquire(name, timeToLive))

  /** Acquires the lock without queueing. The result is `None` if another claim holds the lock. */
  def tryAcquire(name: String, timeToLive: FiniteDuration): Future[Option[FencedLock]] =
    asJava.tryAcquire(name, timeToLive).futureOf(_.toScala.map(new FencedLock(_)))

  /**
   * Acquires the lock without queueing, but fails and ends the claim after `timeout`. Use this
   * overload to limit the wait, because a Scala future cannot be cancelled.
   */
  def tryAcquire(name: String, timeToLive: FiniteDuration, timeout: FiniteDuration): Future[Option[FencedLock]] =
    asJava.tryAcquire(name, timeToLive).toCompletableFuture.orTimeout(timeout.length, timeout.unit).futureOf(_.toScala.map(new FencedLock(_)))

  /**
   * Takes the lock away from its holder, and returns the former holder, or `None` if the lock was
   * free. An unreachable holder may still believe that it has the lock, so the resource must check
   * fencing tokens.
   */
  def forceRelease(name: String): Future[Option[LockHolder]] = asJava.forceRelease(name).futureOf(_.toScala)

  /** Returns the lock's current holder, or `None` if the lock is free. */
  def holder(name: String): Future[Option[LockHolder]] = asJava.holder(name).futureOf(_.toScala)

  /** Returns a source that emits the lock's holder as it changes, and `None` when the lock is free. */
  def watch(name: String): Source[Option[LockHolder], NotUsed] = asJava.watch(name).asScala.map(_.toScala)
}

@ApiMayChange
object Locks {

  /** Returns the locks of the node in this actor system. Call this method on every node. */
  def apply(system: ClassicActorSystemProvider): Locks = new Locks(recipes.Locks.get(system))

  /** Returns the locks for a client outside the cluster, given the result of `Machines.connect`. */
  def apply(system: ClassicActorSystemProvider, machines: Machines): Locks =
    new Locks(recipes.Locks.of(system, machines.asJava))
}

/**
 * A claim to a lock, which is waiting for the lock, holds it, or has ended. See
 * `io.tidemark.recipes.FencedLock` for the full contract.
 */
@ApiMayChange
final class FencedLock private[scaladsl] (val asJava: recipes.FencedLock) {

  /** Completes with the fencing token when this claim gets the lock. */
  def granted: Future[Long] = asJava.granted.futureOf(_.longValue)

  /**
   * Returns the fencing token, which is higher than that of every earlier holder. Throws
   * `IllegalStateException` if the lock has not been granted.
   */
  def token: Long = asJava.token

  /**
   * Returns whether this claim has been granted and has neither expired nor been released. The
   * check sends no request.
   */
  def isHeld: Boolean = asJava.isHeld

  /** Completes when the claim has been released, rejected, or not renewed in time. */
  def ended: Future[Done] = asJava.ended.future

  /** Releases the lock, or leaves the queue if this claim is still waiting. */
  def release(): Future[Done] = asJava.release().future
}

/**
 * Elects a leader with a lock, and runs an actor on the node that holds the lock. See
 * `io.tidemark.recipes.LeaderElection` for the full contract.
 */
@ApiMayChange
final class LeaderElection private (val asJava: recipes.LeaderElection) {

  /** Withdraws this node from the election, and stops the actor if it runs here. */
  def stop(): Future[Done] = asJava.stop().future
}

@ApiMayChange
object LeaderElection {

  /**
   * Makes this node a candidate. Whenever the node is elected, `leader` receives the lock and
   * creates the behavior to run.
   */
  def start(locks: Locks, name: String, timeToLive: FiniteDuration)(leader: FencedLock => Behavior[_]): LeaderElection =
    new LeaderElection(recipes.LeaderElection.start(locks.asJava, name, timeToLive, it => leader(new FencedLock(it))))
}

/**
 * Runs a recurring job on the node that holds the job's lock. See
 * `io.tidemark.recipes.ScheduledJob` for the full contract.
 */
@ApiMayChange
final class ScheduledJob private (val asJava: recipes.ScheduledJob) {

  /** Stops scheduling the job on this node. */
  def stop(): Future[Done] = asJava.stop().future
}

@ApiMayChange
object ScheduledJob {

  /**
   * Starts scheduling the job on this node. Each run receives the time at which it was due, and the
   * job's lock.
   */
  def start(locks: Locks, name: String, schedule: Schedule)(job: (Instant, FencedLock) => Future[Any]): ScheduledJob =
    new ScheduledJob(
      recipes.ScheduledJob.start(locks.asJava, name, schedule, run => job(run.due, new FencedLock(run.lock)).asJava))
}
