package io.tidemark.scaladsl

import akka.annotation.ApiMayChange
import io.tidemark.machines
import io.tidemark.scaladsl.internal.ScalaTypes
import scala.concurrent.duration.FiniteDuration
import scala.language.implicitConversions
import scala.reflect.ClassTag

/**
 * Defines a type of replicated state machine with events `E` and state `S`. This class is immutable,
 * so adding a handler or a setting returns a copy. A handler for a sealed trait receives all of the
 * trait's cases. See `io.tidemark.machines.MachineType` for the full contract.
 *
 * {{{
 * MachineType[Added, Long]("counter", 0)
 *   .onCommand[Add] { (_, add, effect) => effect.persist(Added(add.n)).thenReply(sum => sum) }
 *   .onQuery[Get.type] { (sum, _) => sum }
 *   .onEvent[Added] { (sum, added) => sum + added.n }
 * }}}
 */
@ApiMayChange
final class MachineType[E, S] private (val asJava: machines.MachineType[E, S]) {

  /** Returns the name that identifies this type in the cluster. */
  def name: String = asJava.name

  /** Returns the name of the topic that stores this type's events. */
  def topic: String = asJava.topic

  /**
   * Adds the handler of a command. Its reply must fit the type in `Command[S, R]`.
   *
   * The handler must have no side effects, because it can run more than once for one command: after
   * a failover, and when a safety check tries it on a copy of the state, even in production. Only
   * one effect is ever applied. The same check also repeats event and query handlers.
   */
  def onCommand[C]: OnCommand[C] = new OnCommand[C]

  /** Adds the handler of a query. Its answer must fit the type in `Query[S, R]`. */
  def onQuery[Q]: OnQuery[Q] = new OnQuery[Q]

  /** Adds the handler of an event. It must be deterministic, because it runs on each replica. */
  def onEvent[T <: E: ClassTag](handler: (S, T) => S): MachineType[E, S] =
    forEachCase[T, T](_.onEvent[T](_, (state: S, event: T) => handler(state, event)))

  /**
   * Declares a named list of the state machines whose state meets the condition. Read their IDs
   * with `MachineSet.list`.
   */
  def withList(name: String)(condition: S => Boolean): MachineType[E, S] =
    new MachineType(asJava.withList(name, (state: S) => condition(state)))

  /**
   * Sets the number of partitions over which the state machines are distributed. Without it, the
   * type uses the number that its topic has, and creates a missing topic with one partition.
   */
  def withPartitions(partitions: Int): MachineType[E, S] = new MachineType(asJava.withPartitions(partitions))

  /** Sets how long events are kept for readers of the type's topic. */
  def withEventRetention(retention: FiniteDuration): MachineType[E, S] = new MachineType(asJava.withEventRetention(retention))

  /**
   * Limits how many state machines of each partition stay in memory. Idle state machines beyond the
   * limit are passivated.
   */
  def withMaxInMemory(machines: Int): MachineType[E, S] = new MachineType(asJava.withMaxInMemory(machines))

  /** Sets how long idempotency keys are remembered. */
  def withIdempotencyRetention(retention: FiniteDuration): MachineType[E, S] =
    new MachineType(asJava.withIdempotencyRetention(retention))

  /** Sets the version of this type's code. Raise it when you add an event class. A stored event must keep its meaning. */
  def withVersion(version: Int): MachineType[E, S] = new MachineType(asJava.withVersion(version))

  /** Declares how the stored classes differ from those of the previous version. */
  def withSchemaChange(change: SchemaChange): MachineType[E, S] = new MachineType(asJava.withSchemaChange(change.asJava))

  /** Registers a converter for a class that Tidemark cannot store by itself, at any depth in this type's values. */
  def withConverter(converter: ValueConverter): MachineType[E, S] = new MachineType(asJava.withConverter(converter.asJava))

  /**
   * The intermediate result of `onCommand[C]`. It lets you name only the command's type, while the
   * compiler infers the reply's type.
   */
  final class OnCommand[C] private[MachineType] {
    def apply[A, M, R](handler: (S, C, Effects[E, S]) => Effect[E, S, _ <: A])(
        implicit tag: ClassTag[C],
        isCommand: C <:< Command[M, R],
        stateFits: S <:< M,
        replyFits: A <:< R): MachineType[E, S] = {
      val any: machines.CommandHandler[E, S, Command[S, R], R] =
        (state, command, effect) => handler(state, command.asInstanceOf[C], effect).asInstanceOf[Effect[E, S, R]]
      forEachCase[C, Command[S, R]](_.onCommand[R, Command[S, R]](_, any))
    }
  }

  /** The intermediate result of `onQuery[Q]`, which you apply to the query's handler. */
  final class OnQuery[Q] private[MachineType] {
    def apply[A, M, R](handler: (S, Q) => A)(
        implicit tag: ClassTag[Q],
        isQuery: Q <:< Query[M, R],
        stateFits: S <:< M,
        answerFits: A <:< R): MachineType[E, S] =
      forEachCase[Q, Query[S, R]](
        _.onQuery[R, Query[S, R]](_, (state: S, query: Query[S, R]) => answerFits(handler(state, query.asInstanceOf[Q]))))
  }

  private def forEachCase[T, As](add: (machines.MachineType[E, S], Class[As]) => machines.MachineType[E, S])(
      implicit tag: ClassTag[T]): MachineType[E, S] =
    new MachineType(ScalaTypes.casesOf(tag.runtimeClass).map(_.asInstanceOf[Class[As]]).foldLeft(asJava)(add))
}

@ApiMayChange
object MachineType {

  /** Creates a type without handlers. Each state machine has the state `empty` before its first event. */
  def apply[E, S](name: String, empty: S): MachineType[E, S] = new MachineType(machines.MachineType.of[E, S](name, empty))

  /** Converts implicitly to the Java class, so that you can pass the type to the test kit. */
  implicit def toJava[E, S](machineType: MachineType[E, S]): machines.MachineType[E, S] = machineType.asJava
}
