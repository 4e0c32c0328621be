package io.tidemark.scaladsl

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

/** Locks with fencing tokens. */
final class Locks private (val asJava: recipes.Locks) {

  /** Joins the lock's queue. Wait for `granted`. */
  def acquire(name: String, timeToLive: FiniteDuration): FencedLock = new FencedLock(asJava.acquire(name, timeToLive))
  def tryAcquire(name: String, timeToLive: FiniteDuration): Future[Option[FencedLock]] =
    asJava.tryAcquire(name, timeToLive).futureOf(_.toScala.map(new FencedLock(_)))

  /** A future cannot be cancelled. This one fails after the time-out, and the claim then ends. */
  def tryAcquire(name: String, timeToLive: FiniteDuration, timeout: FiniteDuration): Future[Option[FencedLock]] =
    asJava.tryAcquire(name, timeToLive).toCompletableFuture.orTimeout(timeout.length, timeout.unit).futureOf(_.toScala.map(new FencedLock(_)))
  def forceRelease(name: String): Future[Option[LockHolder]] = asJava.forceRelease(name).futureOf(_.toScala)
  def holder(name: String): Future[Option[LockHolder]] = asJava.holder(name).futureOf(_.toScala)
  def watch(name: String): Source[Option[LockHolder], NotUsed] = asJava.watch(name).asScala.map(_.toScala)
}

object Locks {

  /** The locks of this system's node. Call it on each node. */
  def apply(system: ClassicActorSystemProvider): Locks = new Locks(recipes.Locks.get(system))

  /** The same for the result of `Machines.connect`. */
  def apply(system: ClassicActorSystemProvider, machines: Machines): Locks =
    new Locks(recipes.Locks.of(system, machines.asJava))
}

/** One claim to a lock. */
final class FencedLock private[scaladsl] (val asJava: recipes.FencedLock) {

  /** Completes with the fencing token when this claim gets the lock. */
  def granted: Future[Long] = asJava.granted.futureOf(_.longValue)
  def token: Long = asJava.token
  def isHeld: Boolean = asJava.isHeld
  def ended: Future[Done] = asJava.ended.future
  def release(): Future[Done] = asJava.release().future
}

/** Runs an actor on the node that holds a lock. */
final class LeaderElection private (val asJava: recipes.LeaderElection) {
  def stop(): Future[Done] = asJava.stop().future
}

object LeaderElection {
  def start(locks: Locks, name: String, timeToLive: FiniteDuration)(leader: FencedLock => Behavior[_]): LeaderElection =
    new LeaderElection(recipes.LeaderElection.start(locks.asJava, name, timeToLive, it => leader(new FencedLock(it))))
}

/** Runs a job on one node at a time. */
final class ScheduledJob private (val asJava: recipes.ScheduledJob) {
  def stop(): Future[Done] = asJava.stop().future
}

object ScheduledJob {

  /** The job gets the time at which it was due, and its lock. */
  def start(locks: Locks, name: String, schedule: Schedule)(job: (Instant, FencedLock) => Future[Any]): ScheduledJob =
    new ScheduledJob(
      recipes.ScheduledJob.start(locks.asJava, name, schedule, run => job(run.due, new FencedLock(run.lock)).asJava))
}
