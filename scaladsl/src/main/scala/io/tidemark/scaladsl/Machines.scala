package io.tidemark.scaladsl

import akka.annotation.ApiMayChange
import akka.{Done, NotUsed}
import akka.actor.ClassicActorSystemProvider
import akka.stream.scaladsl.{Flow, Source}
import io.tidemark.client.ConsumerRecord
import io.tidemark.machine
import io.tidemark.scaladsl.internal.Conversions._
import java.nio.ByteBuffer
import scala.concurrent.Future
import scala.concurrent.duration.FiniteDuration
import scala.jdk.CollectionConverters._
import scala.jdk.OptionConverters._

/** The entry point for replicated state machines. */
final class Machines private (val asJava: machine.Machines) {

  /** Starts a type on this node. Call it on each node at each start. */
  def init[E, S](machineType: MachineType[E, S], calls: ExternalCalls = ExternalCalls.none): MachineSet[E, S] =
    new MachineSet(asJava.init(machineType.asJava, calls.asJava))

  /** Lists, retries and discards the failing timers of the type with this name. */
  def parkedWork(machineType: String): ParkedWork = new ParkedWork(asJava.parkedWork(machineType))

  /** Stops a client from `connect`, and fails its unanswered requests. */
  def stop(): Future[Done] = asJava.stop().future
}

object Machines {

  /** The machines of this system's node. It starts the node. */
  def apply(system: ClassicActorSystemProvider): Machines = new Machines(machine.Machines.get(system))

  /** Calls machines from outside of the cluster. `bootstrap` has `host:port` of some client ports. */
  def connect(system: ClassicActorSystemProvider, bootstrap: Iterable[String]): Machines =
    new Machines(machine.Machines.connect(system, bootstrap.toList.asJava))
}

/** The timers of one type whose commands have failed. `retry` and `discard` return false without such a timer. */
final class ParkedWork private[scaladsl] (val asJava: machine.ParkedWork) {
  def list(): Future[Seq[machine.ParkedWorkItem]] = asJava.list().futureOf(_.asScala.toSeq)
  def retry(machineId: String, key: String): Future[Boolean] = asJava.retry(machineId, key).futureOf(_.booleanValue)
  def discard(machineId: String, key: String): Future[Boolean] = asJava.discard(machineId, key).futureOf(_.booleanValue)

  /** Removes the pending messages and results to a type that does not exist, and returns their number. */
  @ApiMayChange
  def discardMessagesTo(receiver: String): Future[Long] = asJava.discardMessagesTo(receiver).futureOf(_.longValue)
}

/** All machines of one type. */
final class MachineSet[E, S] private[scaladsl] (val asJava: machine.MachineSet[E, S]) {
  def refFor(id: String): MachineRef[S] = new MachineRef(asJava.refFor(id))

  /** The sorted IDs in a list that begin with `prefix` and follow `afterId`. It is no snapshot. */
  @ApiMayChange
  def list(name: String, prefix: String = "", afterId: String = ""): Source[String, NotUsed] =
    asJava.list(name, prefix, afterId).asScala

  /** The event in a record of the type's topic. Throws `MachineException` if the reader may have missed events. */
  def eventOf(record: ConsumerRecord[_, ByteBuffer]): Option[E] = asJava.eventOf(record.value, record.headers).toScala

  /** Like `eventOf`, for a reader that accepts gaps. */
  def eventOfIgnoringGaps(record: ConsumerRecord[_, ByteBuffer]): Option[E] =
    asJava.eventOfIgnoringGaps(record.value, record.headers).toScala
}

/** One machine, wherever it runs. Its futures fail with `MachineException`. */
final class MachineRef[S] private[scaladsl] (val asJava: machine.MachineRef[S]) {
  def id: String = asJava.id
  def withTimeout(limit: FiniteDuration): MachineRef[S] = new MachineRef(asJava.withTimeout(limit))

  /** Runs a command once, through retries and fail-overs. */
  def ask[R](command: Command[_ >: S, R]): Future[R] = asJava.ask(command).future

  /** Runs a command, unless this machine has run it with the key. Another command with that key fails. */
  def ask[R](command: Command[_ >: S, R], idempotencyKey: String): Future[R] = asJava.ask(command, idempotencyKey).future

  /** Reads linearizably. */
  def ask[R](query: Query[_ >: S, R]): Future[R] = asJava.ask(query).future

  /** Reads this node's copy, which may be old. It includes all up to another caller's `position`. */
  def askLocal[R](query: Query[_ >: S, R], position: Long = 0): Future[R] = asJava.askLocal(query, position).future
  def position: Long = asJava.position

  /** Runs the commands of a stream in order, and emits their replies. */
  def flow[R](inFlight: Int): Flow[Command[_ >: S, R], R, NotUsed] = asJava.flow[R, Command[_ >: S, R]](inFlight).asScala

  /** Emits the current answer, and then each different one. */
  def watch[R](query: Query[_ >: S, R]): Source[R, NotUsed] = asJava.watch(query).asScala
}
