package io.tidemark.scaladsl

import akka.annotation.ApiMayChange
import io.tidemark.machines
import scala.reflect.ClassTag

/**
 * Describes how the classes of a state machine or a replicated map differ from those of the previous
 * version, so that stored data stays readable. This class is immutable.
 * `io.tidemark.machines.SchemaChange` describes each step.
 *
 * {{{
 * SchemaChange.toVersion(2).renameField[Paid]("amount", "cents").addField[Account]("points", 0L)
 * }}}
 */
@ApiMayChange
final class SchemaChange private (val asJava: machines.SchemaChange) {

  /** Declares a new field of `T`, which has the value `initial` when older data is read. */
  def addField[T: ClassTag](name: String, initial: Any): SchemaChange = new SchemaChange(asJava.addField(of[T], name, initial))

  /** Declares that a field of `T` was renamed. */
  def renameField[T: ClassTag](from: String, to: String): SchemaChange = new SchemaChange(asJava.renameField(of[T], from, to))

  /** Declares that a field of type `F` was removed from `T`. Older code reads `substitute` in its place. */
  def removeField[T: ClassTag, F: ClassTag](name: String, substitute: F): SchemaChange =
    new SchemaChange(asJava.removeField(of[T], name, of[F], substitute))

  /** Declares that the class `T` was previously named `from`. */
  def renameClass[T: ClassTag](from: String): SchemaChange = new SchemaChange(asJava.renameClass(from, of[T]))

  /**
   * Declares that `B` replaces `A`. The function `up` converts older data, and `down` converts
   * newer data for older code.
   */
  def convert[A: ClassTag, B: ClassTag](up: A => B, down: B => A): SchemaChange =
    new SchemaChange(asJava.convert[A, B](of[A], of[B], up(_), down(_)))

  /**
   * Declares that the empty state has changed. `former` is the previous empty state, expressed with
   * the current classes.
   */
  def changeEmptyState(former: Any): SchemaChange = new SchemaChange(asJava.changeEmptyState(former))

  /**
   * Declares that the event handlers deliberately compute other states from stored events than
   * earlier versions did. States that clients have already seen will change, so prefer a new event
   * class.
   */
  def allowStateChanges(): SchemaChange = new SchemaChange(asJava.allowStateChanges())

  private def of[T](implicit tag: ClassTag[T]): Class[T] = tag.runtimeClass.asInstanceOf[Class[T]]
}

@ApiMayChange
object SchemaChange {

  /** Starts describing the changes that lead to the given version. */
  def toVersion(version: Int): SchemaChange = new SchemaChange(machines.SchemaChange.toVersion(version))
}
