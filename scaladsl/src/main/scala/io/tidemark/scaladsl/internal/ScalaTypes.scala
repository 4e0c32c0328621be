package io.tidemark.scaladsl.internal

import com.fasterxml.jackson.databind.JavaType
import com.fasterxml.jackson.databind.`type`.TypeFactory
import java.lang.reflect.Modifier
import scala.jdk.CollectionConverters._
import scala.reflect.runtime.{universe => scalac}
import scala.reflect.{ScalaLongSignature, ScalaSignature}
import scala.util.Try

/**
 * The facts about a class that Scala's compiler knows, and Java's reflection does not. Scala's
 * reflection takes about a second to start, so each method first checks whether it needs it.
 */
private[scaladsl] object ScalaTypes {
  private val Boxes: Map[String, Class[_]] = Map(
    "scala.Boolean" -> classOf[java.lang.Boolean],
    "scala.Byte" -> classOf[java.lang.Byte],
    "scala.Char" -> classOf[Character],
    "scala.Double" -> classOf[java.lang.Double],
    "scala.Float" -> classOf[java.lang.Float],
    "scala.Int" -> classOf[Integer],
    "scala.Long" -> classOf[java.lang.Long],
    "scala.Short" -> classOf[java.lang.Short])

  /** The concrete classes of a sealed type; for any other class, only itself. */
  def casesOf(of: Class[_]): List[Class[_]] =
    if (!isSealed(of)) List(of)
    else {
      val mirror = mirrorOf(of)
      val direct = symbolOf(of).knownDirectSubclasses.toList.map(it => mirror.runtimeClass(it.asClass))
      direct.flatMap(casesOf).distinct
    }

  def isSealed(of: Class[_]): Boolean =
    Modifier.isAbstract(of.getModifiers) && hasSignature(of) && Try(symbolOf(of).isSealed).getOrElse(false)

  /** Whether the class is a sealed type of the application, or extends one. */
  def isInSealedFamily(of: Class[_]): Boolean =
    isSealed(of) || (Option(of.getSuperclass) ++ of.getInterfaces).exists(isInSealedFamily)

  /** The type of a field, with the primitive type arguments that the class file lacks. */
  def ofMember(owner: Class[_], name: String, erased: JavaType, types: TypeFactory): JavaType =
    restore(owner, s"${owner.getName}.$name", erased, types) {
      symbolOf(owner).toType.member(scalac.TermName(name)).typeSignature.finalResultType
    }

  /** The same for the type argument with which a class extends an interface. */
  def ofArgument(owner: Class[_], generic: Class[_], erased: JavaType, types: TypeFactory): JavaType =
    restore(owner, s"The reply of ${owner.getName}", erased, types) {
      symbolOf(owner).toType.baseType(mirrorOf(owner).classSymbol(generic)).typeArgs.last
    }

  /** Without its type, a number could come back as another kind of number, and a key as a string. */
  private def restore(owner: Class[_], what: String, erased: JavaType, types: TypeFactory)(
      declared: => scalac.Type): JavaType = {
    def unknown = new IllegalArgumentException(
      s"$what has a type argument that JSON cannot restore. Use a concrete type instead of Any. " +
        "Outside of Scala 2, write java.lang.Long for Long, and so on")

    def merge(seen: JavaType, actual: scalac.Type): JavaType =
      if (seen.isJavaLangObject) {
        Boxes.get(actual.typeSymbol.fullName).map(types.constructType(_)).getOrElse(throw unknown)
      } else if (!lacksArgument(seen)) {
        seen
      } else if (partsOf(seen).size != actual.typeArgs.size) {
        throw unknown
      } else {
        val parts = partsOf(seen).zip(actual.typeArgs).map { case (part, its) => merge(part, its.dealias) }
        if (seen.isArrayType) types.constructArrayType(parts.head)
        else types.constructParametricType(seen.getRawClass, parts: _*).withHandlersFrom(seen)
      }

    val isScala = hasSignature(owner) || classOf[Product].isAssignableFrom(owner)
    if (!lacksArgument(erased) || !isScala || isLibrary(owner)) erased
    else merge(erased, Try(declared.dealias).getOrElse(throw unknown))
  }

  private def partsOf(of: JavaType): List[JavaType] =
    if (of.isArrayType) List(of.getContentType) else of.getBindings.getTypeParameters.asScala.toList

  private def lacksArgument(of: JavaType): Boolean =
    partsOf(of).exists(it => it.isJavaLangObject || lacksArgument(it))

  def isLibrary(of: Class[_]): Boolean = of.getName.startsWith("scala.")

  /** Scala 2 describes all classes of a file's outermost class in an annotation of that class. */
  private def hasSignature(of: Class[_]): Boolean =
    !isLibrary(of) && !of.getName.startsWith("java.") &&
      Try(Class.forName(outermostName(of), false, of.getClassLoader)).toOption.exists { it =>
        it.isAnnotationPresent(classOf[ScalaSignature]) || it.isAnnotationPresent(classOf[ScalaLongSignature])
      }

  private def outermostName(of: Class[_]): String = of.getName.takeWhile(_ != '$')

  private def mirrorOf(of: Class[_]): scalac.Mirror = scalac.runtimeMirror(of.getClassLoader)

  private def symbolOf(of: Class[_]): scalac.ClassSymbol = {
    val symbol = mirrorOf(of).classSymbol(of)
    // Its flags and subclasses are loaded only with its type.
    symbol.typeSignature
    symbol
  }
}
