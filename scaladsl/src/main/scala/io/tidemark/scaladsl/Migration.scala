package io.tidemark.scaladsl

import io.tidemark.machine
import scala.reflect.ClassTag

/**
 * Says how the classes of a machine or a map differ from those of the version before. Immutable.
 * `io.tidemark.machine.Migration` describes each step.
 *
 * {{{
 * Migration.toVersion(2).renameField[Paid]("amount", "cents").addField[Account]("points", 0L)
 * }}}
 */
final class Migration private (val asJava: machine.Migration) {
  def addField[T: ClassTag](name: String, initial: Any): Migration = new Migration(asJava.addField(of[T], name, initial))
  def renameField[T: ClassTag](from: String, to: String): Migration = new Migration(asJava.renameField(of[T], from, to))

  /** `F` is the type that the field had. Older code reads `substitute` instead. */
  def removeField[T: ClassTag, F: ClassTag](name: String, substitute: F): Migration =
    new Migration(asJava.removeField(of[T], name, of[F], substitute))
  def renameClass[T: ClassTag](from: String): Migration = new Migration(asJava.renameClass(from, of[T]))
  def convert[A: ClassTag, B: ClassTag](up: A => B, down: B => A): Migration =
    new Migration(asJava.convert[A, B](of[A], of[B], up(_), down(_)))
  def changeEmptyState(former: Any): Migration = new Migration(asJava.changeEmptyState(former))

  private def of[T](implicit tag: ClassTag[T]): Class[T] = tag.runtimeClass.asInstanceOf[Class[T]]
}

object Migration {
  def toVersion(version: Int): Migration = new Migration(machine.Migration.toVersion(version))
}
