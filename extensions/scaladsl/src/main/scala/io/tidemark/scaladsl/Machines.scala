package io.tidemark.scaladsl

import akka.annotation.ApiMayChange
import akka.{Done, NotUsed}
import akka.actor.ClassicActorSystemProvider
import akka.stream.scaladsl.{Flow, Source}
import io.tidemark.client.ConsumerRecord
import io.tidemark.machines
import io.tidemark.scaladsl.internal.Conversions._
import java.nio.ByteBuffer
import scala.concurrent.Future
import scala.concurrent.duration.FiniteDuration
import scala.jdk.CollectionConverters._
import scala.jdk.OptionConverters._

/**
 * The entry point for starting and calling replicated state machines. See
 * `io.tidemark.machines.Machines` for the full contract.
 */
@ApiMayChange
final class Machines private (val asJava: machines.Machines) {

  /** Starts a state machine type. Call this method on every node, each time the node starts. */
  def init[E, S](machineType: MachineType[E, S]): MachineSet[E, S] = new MachineSet(asJava.init(machineType.asJava))

  /** Lists, retries and discards the failing timers of the type with this name. */
  def parkedWork(machineType: String): ParkedWork = new ParkedWork(asJava.parkedWork(machineType))

  /**
   * Stops a client that was created with `connect`, and fails its unanswered requests. The future
   * fails for the instance of a node.
   */
  def stop(): Future[Done] = asJava.stop().future
}

@ApiMayChange
object Machines {

  /** Returns the entry point of the node in this actor system, and starts the node if necessary. */
  def apply(system: ClassicActorSystemProvider): Machines = new Machines(machines.Machines.get(system))

  /**
   * Creates a client that calls state machines from outside the cluster. `bootstrap` lists the
   * client ports of some nodes as `host:port`.
   */
  def connect(system: ClassicActorSystemProvider, bootstrap: Iterable[String]): Machines =
    new Machines(machines.Machines.connect(system, bootstrap.toList.asJava))
}

/**
 * Administers the timers of one state machine type whose commands have failed. See
 * `io.tidemark.machines.ParkedWork` for the full contract.
 */
@ApiMayChange
final class ParkedWork private[scaladsl] (val asJava: machines.ParkedWork) {

  /** Lists the timers that are currently parked. */
  def list(): Future[Seq[machines.ParkedWorkItem]] = asJava.list().futureOf(_.asScala.toSeq)

  /** Retries a parked timer. The result is false if there is no such timer. */
  def retry(machineId: String, key: String): Future[Boolean] = asJava.retry(machineId, key).futureOf(_.booleanValue)

  /** Discards a parked timer. The result is false if there is no such timer. */
  def discard(machineId: String, key: String): Future[Boolean] = asJava.discard(machineId, key).futureOf(_.booleanValue)
}

/**
 * Gives access to all state machines of one type. See `io.tidemark.machines.MachineSet` for the full
 * contract.
 */
@ApiMayChange
final class MachineSet[E, S] private[scaladsl] (val asJava: machines.MachineSet[E, S]) {

  /** Returns a reference to the state machine with this ID, which does not have to be created first. */
  def refFor(id: String): MachineRef[S] = new MachineRef(asJava.refFor(id))

  /**
   * Emits the IDs in the named list that start with `prefix` and come after `afterId`, in sorted
   * order. The result is not a snapshot, because the list can change while it is read.
   */
  def list(name: String, prefix: String = "", afterId: String = ""): Source[String, NotUsed] =
    asJava.list(name, prefix, afterId).asScala

  /**
   * Decodes a record of the type's topic, and returns `None` if it contains no event. Throws
   * `MachineException` if the reader may have missed events.
   */
  def eventOf(record: ConsumerRecord[_, ByteBuffer]): Option[E] = asJava.eventOf(record.value, record.headers).toScala

  /** Works like `eventOf`, but does not throw if the reader may have missed events. */
  def eventOfIgnoringGaps(record: ConsumerRecord[_, ByteBuffer]): Option[E] =
    asJava.eventOfIgnoringGaps(record.value, record.headers).toScala
}

/**
 * Sends commands and queries to one state machine, on whichever node it runs. Failed requests are
 * reported as `MachineException`. See `io.tidemark.machines.MachineRef` for the full contract.
 */
@ApiMayChange
final class MachineRef[S] private[scaladsl] (val asJava: machines.MachineRef[S]) {

  /** Returns the state machine's ID. */
  def id: String = asJava.id

  /** Returns a reference to the same state machine with a different request timeout. */
  def withTimeout(limit: FiniteDuration): MachineRef[S] = new MachineRef(asJava.withTimeout(limit))

  /** Sends a command and returns its reply. Internal retries and failovers never apply the command twice. */
  def ask[R](command: Command[_ >: S, R]): Future[R] = asJava.ask(command).future

  /**
   * Sends a command that is applied only if the state machine does not remember the idempotency
   * key, so that you can safely repeat the request. A different command with the same key fails.
   */
  def ask[R](command: Command[_ >: S, R], idempotencyKey: String): Future[R] = asJava.ask(command, idempotencyKey).future

  /** Runs a linearizable query, which sees every command that completed before the query began. */
  def ask[R](query: Query[_ >: S, R]): Future[R] = asJava.ask(query).future

  /**
   * Runs a query on this node's replica, which may be stale. Pass another caller's `position` to
   * see at least what that caller has seen.
   */
  def askLocal[R](query: Query[_ >: S, R], position: Long = 0): Future[R] = asJava.askLocal(query, position).future

  /**
   * Returns a token for how much of the log this caller has seen, which another caller can pass to
   * `askLocal`.
   */
  def position: Long = asJava.position

  /** Runs the commands of a stream in order, and emits their replies. */
  def flow[R](inFlight: Int): Flow[Command[_ >: S, R], R, NotUsed] = asJava.flow[R, Command[_ >: S, R]](inFlight).asScala

  /** Returns a source that emits the query's current answer, and then a new answer when it changes. */
  def watch[R](query: Query[_ >: S, R]): Source[R, NotUsed] = asJava.watch(query).asScala
}
