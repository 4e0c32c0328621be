package io.tidemark.scaladsl.internal

import com.fasterxml.jackson.databind.JavaType
import com.fasterxml.jackson.databind.`type`.TypeFactory
import java.lang.reflect.Modifier
import scala.jdk.CollectionConverters._
import scala.util.Try

/** The facts about a class that Scala's compiler knows, and Java's reflection does not. */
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

  private val Declarations = new ClassValue[Option[Declaration]] {
    override def computeValue(of: Class[_]): Option[Declaration] =
      if (isLibrary(of) || of.getClassLoader == null) None else Scala2Declaration.find(of).orElse(Scala3Declaration.find(of))
  }

  /** The concrete classes of a sealed type; for any other class, only itself. An enum stands for its constants. */
  def casesOf(of: Class[_]): List[Class[_]] =
    if (!isSealed(of)) List(of)
    else Declarations.get(of).get.subclasses.flatMap(it => if (it == of) List(of) else casesOf(it)).distinct

  def isSealed(of: Class[_]): Boolean = Modifier.isAbstract(of.getModifiers) && !of.isEnum && Declarations.get(of).exists(_.isSealed)

  /** Whether the class is a sealed type of the application, or extends one. */
  def isInSealedFamily(of: Class[_]): Boolean =
    isSealed(of) || (Option(of.getSuperclass) ++ of.getInterfaces).exists(isInSealedFamily)

  /** The enum of Scala 3 that the class is, or is a case of. */
  def enumOf(of: Class[_]): Option[Class[_]] =
    List[Class[_]](of, of.getSuperclass).find(it => it != null && it.getInterfaces.exists(_.getName == "scala.reflect.Enum"))

  /** The type of a field, with the primitive type arguments that the class file lacks. */
  def ofMember(owner: Class[_], name: String, erased: JavaType, types: TypeFactory): JavaType =
    restore(owner, s"${owner.getName}.$name", erased, types)(_.typeOf(name))

  /** The same for the type argument with which a class extends an interface. */
  def ofArgument(owner: Class[_], generic: Class[_], erased: JavaType, types: TypeFactory): JavaType =
    restore(owner, s"The reply of ${owner.getName}", erased, types)(_.argumentOf(generic))

  /** Without its type, a number could come back as another kind of number, and a key as a string. */
  private def restore(owner: Class[_], what: String, erased: JavaType, types: TypeFactory)(
      declared: Declaration => Declared): JavaType = {
    def unknown = new IllegalArgumentException(
      s"$what has a type argument that JSON cannot restore. Use a concrete type instead of Any. " +
        "With Scala 3, keep the files .tasty in your jar")

    def merge(seen: JavaType, actual: Declared): JavaType =
      if (seen.isJavaLangObject) {
        Boxes.get(actual.name).map(types.constructType(_)).getOrElse(throw unknown)
      } else if (!lacksArgument(seen)) {
        seen
      } else if (partsOf(seen).size != actual.arguments.size) {
        throw unknown
      } else {
        val parts = partsOf(seen).zip(actual.arguments).map { case (part, its) => merge(part, its) }
        if (seen.isArrayType) types.constructArrayType(parts.head)
        else types.constructParametricType(seen.getRawClass, parts: _*).withHandlersFrom(seen)
      }

    val isScala = Declarations.get(owner).isDefined || classOf[Product].isAssignableFrom(owner)
    if (!lacksArgument(erased) || !isScala || isLibrary(owner)) erased
    else merge(erased, Try(declared(Declarations.get(owner).get)).getOrElse(throw unknown))
  }

  private def partsOf(of: JavaType): List[JavaType] =
    if (of.isArrayType) List(of.getContentType) else of.getBindings.getTypeParameters.asScala.toList

  private def lacksArgument(of: JavaType): Boolean =
    partsOf(of).exists(it => it.isJavaLangObject || lacksArgument(it))

  def isLibrary(of: Class[_]): Boolean = of.getName.startsWith("scala.")
}
