package io.tidemark.scaladsl

import io.tidemark.machine
import scala.reflect.ClassTag

/**
 * Says how the classes of a machine or a map differ from those of the version before. Immutable.
 * `io.tidemark.machine.SchemaChange` describes each step.
 *
 * {{{
 * SchemaChange.toVersion(2).renameField[Paid]("amount", "cents").addField[Account]("points", 0L)
 * }}}
 */
final class SchemaChange private (val asJava: machine.SchemaChange) {
  def addField[T: ClassTag](name: String, initial: Any): SchemaChange = new SchemaChange(asJava.addField(of[T], name, initial))
  def renameField[T: ClassTag](from: String, to: String): SchemaChange = new SchemaChange(asJava.renameField(of[T], from, to))

  /** `F` is the type that the field had. Older code reads `substitute` instead. */
  def removeField[T: ClassTag, F: ClassTag](name: String, substitute: F): SchemaChange =
    new SchemaChange(asJava.removeField(of[T], name, of[F], substitute))
  def renameClass[T: ClassTag](from: String): SchemaChange = new SchemaChange(asJava.renameClass(from, of[T]))
  def convert[A: ClassTag, B: ClassTag](up: A => B, down: B => A): SchemaChange =
    new SchemaChange(asJava.convert[A, B](of[A], of[B], up(_), down(_)))
  def changeEmptyState(former: Any): SchemaChange = new SchemaChange(asJava.changeEmptyState(former))

  private def of[T](implicit tag: ClassTag[T]): Class[T] = tag.runtimeClass.asInstanceOf[Class[T]]
}

object SchemaChange {
  def toVersion(version: Int): SchemaChange = new SchemaChange(machine.SchemaChange.toVersion(version))
}
