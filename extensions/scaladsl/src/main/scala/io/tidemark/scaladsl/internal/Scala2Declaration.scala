package io.tidemark.scaladsl.internal

import scala.reflect.runtime.{universe => scalac}
import scala.reflect.{ScalaLongSignature, ScalaSignature}
import scala.util.Try

/** Asks the reflection of Scala 2. That takes about a second to start, so it starts at the first question. */
private final class Scala2Declaration(of: Class[_]) extends Declaration {
  private lazy val mirror = scalac.runtimeMirror(of.getClassLoader)

  private lazy val symbol = {
    val found = mirror.classSymbol(of)
    // Its flags and subclasses are loaded only with its type.
    found.typeSignature
    found
  }

  override def isSealed: Boolean = Try(symbol.isSealed).getOrElse(false)

  override def subclasses: List[Class[_]] = symbol.knownDirectSubclasses.toList.map(it => mirror.runtimeClass(it.asClass))

  override def typeOf(member: String): Declared =
    declared(symbol.toType.member(scalac.TermName(member)).typeSignature.finalResultType)

  override def argumentOf(generic: Class[_]): Declared =
    declared(symbol.toType.baseType(mirror.classSymbol(generic)).typeArgs.last)

  private def declared(it: scalac.Type): Declared = Declared(it.typeSymbol.fullName, it.dealias.typeArgs.map(declared))
}

private object Scala2Declaration {

  /** Scala 2 describes all classes of a file's outermost class in an annotation of that class. */
  def find(of: Class[_]): Option[Declaration] =
    Try(Class.forName(of.getName.takeWhile(_ != '$'), false, of.getClassLoader)).toOption
      .filter(it => it.isAnnotationPresent(classOf[ScalaSignature]) || it.isAnnotationPresent(classOf[ScalaLongSignature]))
      .map(_ => new Scala2Declaration(of))
}
