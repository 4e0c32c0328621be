package io.tidemark.scaladsl

import akka.annotation.ApiMayChange
import io.tidemark.machine
import io.tidemark.scaladsl.internal.ScalaTypes
import scala.concurrent.duration.FiniteDuration
import scala.language.implicitConversions
import scala.reflect.ClassTag

/**
 * A type of replicated state machine, with events `E` and the state `S`. Immutable. A handler for a
 * sealed trait gets all of its cases.
 *
 * {{{
 * MachineType[Added, Long]("counter", 0)
 *   .onCommand[Add] { (_, add, effect) => effect.persist(Added(add.n)).thenReply(sum => sum) }
 *   .onQuery[Get.type] { (sum, _) => sum }
 *   .onEvent[Added] { (sum, added) => sum + added.n }
 * }}}
 */
final class MachineType[E, S] private (val asJava: machine.MachineType[E, S]) {
  def name: String = asJava.name
  def topic: String = asJava.topic

  /**
   * Adds the handler of a command. Its reply must fit the type in `Command[S, R]`.
   *
   * The handler must have no side effects, because it can run more than once for one command: after
   * a failover, and when a safety check tries it on a copy of the state, even in production. Only
   * one effect is ever applied. The same check also repeats event, result and query handlers.
   */
  def onCommand[C]: OnCommand[C] = new OnCommand[C]

  /** Adds the handler for the results of a message or a call: `(state, request, result, effect) => ...`. */
  @ApiMayChange
  def onResult[C]: MachineType.OnResult[E, S, C] = new MachineType.OnResult(this)

  /** Adds the handler of a query. Its answer must fit the type in `Query[S, R]`. */
  def onQuery[Q]: OnQuery[Q] = new OnQuery[Q]

  /** Adds the handler of an event. It must be deterministic, because it runs on each replica. */
  def onEvent[T <: E: ClassTag](handler: (S, T) => S): MachineType[E, S] =
    forEachCase[T, T](_.onEvent[T](_, (state: S, event: T) => handler(state, event)))

  /** Declares a list of the IDs of the machines whose state meets the condition. */
  @ApiMayChange
  def withList(name: String)(condition: S => Boolean): MachineType[E, S] =
    new MachineType(asJava.withList(name, (state: S) => condition(state)))

  def withPartitions(partitions: Int): MachineType[E, S] = new MachineType(asJava.withPartitions(partitions))
  def withEventRetention(retention: FiniteDuration): MachineType[E, S] = new MachineType(asJava.withEventRetention(retention))
  def withMaxInMemory(machines: Int): MachineType[E, S] = new MachineType(asJava.withMaxInMemory(machines))
  def withIdempotencyRetention(retention: FiniteDuration): MachineType[E, S] =
    new MachineType(asJava.withIdempotencyRetention(retention))
  def withVersion(version: Int): MachineType[E, S] = new MachineType(asJava.withVersion(version))
  def withSchemaChange(change: SchemaChange): MachineType[E, S] = new MachineType(asJava.withSchemaChange(change.asJava))

  /** A step of its own, so that the caller names only the command, and the compiler finds the reply. */
  final class OnCommand[C] private[MachineType] {
    def apply[A, M, R](handler: (S, C, Effects[E, S]) => Effect[E, S, _ <: A])(
        implicit tag: ClassTag[C],
        isCommand: C <:< Command[M, R],
        stateFits: S <:< M,
        replyFits: A <:< R): MachineType[E, S] = {
      val any: machine.CommandHandler[E, S, Command[S, R], R] =
        (state, command, effect) => handler(state, command.asInstanceOf[C], effect).asInstanceOf[Effect[E, S, R]]
      forEachCase[C, Command[S, R]](_.onCommand[R, Command[S, R]](_, any))
    }
  }

  final class OnQuery[Q] private[MachineType] {
    def apply[A, M, R](handler: (S, Q) => A)(
        implicit tag: ClassTag[Q],
        isQuery: Q <:< Query[M, R],
        stateFits: S <:< M,
        answerFits: A <:< R): MachineType[E, S] =
      forEachCase[Q, Query[S, R]](
        _.onQuery[R, Query[S, R]](_, (state: S, query: Query[S, R]) => answerFits(handler(state, query.asInstanceOf[Q]))))
  }

  private def forEachCase[T, As](add: (machine.MachineType[E, S], Class[As]) => machine.MachineType[E, S])(
      implicit tag: ClassTag[T]): MachineType[E, S] =
    new MachineType(ScalaTypes.casesOf(tag.runtimeClass).map(_.asInstanceOf[Class[As]]).foldLeft(asJava)(add))
}

object MachineType {

  /** A type without handlers. Each machine has the state `empty` before its first event. */
  def apply[E, S](name: String, empty: S): MachineType[E, S] = new MachineType(machine.MachineType.of[E, S](name, empty))

  /** Lets `send` and the test kit take it. */
  implicit def toJava[E, S](machineType: MachineType[E, S]): machine.MachineType[E, S] = machineType.asJava

  final class OnResult[E, S, C] private[MachineType] (private[MachineType] val before: MachineType[E, S])

  /** A conversion, so that the compiler knows the result's type before it reads the handler. */
  implicit final class OnTypedResult[E, S, C, R](on: OnResult[E, S, C])(implicit isRequest: C <:< machine.Request[R]) {
    def apply(handler: (S, C, R, Effects[E, S]) => EffectBuilder[E, S])(implicit tag: ClassTag[C]): MachineType[E, S] = {
      val any: machine.ResultHandler[E, S, machine.Request[R], R] =
        (state, request, result, effect) => handler(state, request.asInstanceOf[C], result, effect)
      on.before.forEachCase[C, machine.Request[R]](_.onResult[R, machine.Request[R]](_, any))
    }
  }
}
