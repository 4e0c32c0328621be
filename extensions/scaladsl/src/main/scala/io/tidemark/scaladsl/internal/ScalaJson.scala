package io.tidemark.scaladsl.internal

import com.fasterxml.jackson.annotation.JsonTypeInfo
import com.fasterxml.jackson.core.{JsonGenerator, Version}
import com.fasterxml.jackson.databind._
import com.fasterxml.jackson.databind.`type`.TypeFactory
import com.fasterxml.jackson.databind.annotation.JsonDeserialize
import com.fasterxml.jackson.databind.cfg.MapperConfig
import com.fasterxml.jackson.databind.introspect._
import com.fasterxml.jackson.databind.jsontype.impl.StdTypeResolverBuilder
import com.fasterxml.jackson.databind.jsontype.{NamedType, TypeResolverBuilder}
import com.fasterxml.jackson.databind.ser.BeanSerializerModifier
import com.fasterxml.jackson.databind.ser.impl.UnknownSerializer
import com.fasterxml.jackson.databind.ser.std.{BeanSerializerBase, ToEmptyObjectSerializer}
import com.fasterxml.jackson.module.scala.DefaultScalaModule
import io.tidemark.serialization.internal.ScalaSupport
import java.lang.reflect.{Executable, Modifier}
import scala.jdk.CollectionConverters._
import scala.util.Try

/** Jackson's Scala module, and the rules without which it would return other values than it got. */
final class ScalaJson extends ScalaSupport {
  override def addTo(mapper: ObjectMapper): Unit = mapper.registerModules(DefaultScalaModule, ScalaJson.Rules)

  override def argumentOf(owner: Class[_], generic: Class[_], erased: JavaType, types: TypeFactory): JavaType =
    Try(ScalaTypes.ofArgument(owner, generic, erased, types)).getOrElse(erased)

  override def typeOfField(owner: Class[_], name: String, erased: JavaType, types: TypeFactory): JavaType =
    Try(ScalaTypes.ofMember(owner, name, erased, types)).getOrElse(erased)

  override def casesOf(of: Class[_]): java.util.List[Class[_]] = ScalaTypes.casesOf(of).asJava
}

private object ScalaJson {
  object Rules extends com.fasterxml.jackson.databind.Module {
    override def getModuleName: String = "tidemark-scala"

    override def version: Version = Version.unknownVersion

    override def setupModule(context: com.fasterxml.jackson.databind.Module.SetupContext): Unit = {
      // Last, so that the application's annotations win.
      context.appendAnnotationIntrospector(new Declarations)
      context.addBeanSerializerModifier(new Beans)
    }
  }

  /** Restores primitive type arguments, and names the case of each sealed type in "@type". */
  final class Declarations extends NopAnnotationIntrospector {
    override def refineDeserializationType(config: MapperConfig[_], at: Annotated, erased: JavaType): JavaType =
      at match {
        case member: AnnotatedMember if !member.hasAnnotation(classOf[JsonDeserialize]) =>
          ScalaTypes.ofMember(member.getDeclaringClass, nameOf(member), erased, config.getTypeFactory)
        case _ => erased
      }

    private def nameOf(member: AnnotatedMember): String = member match {
      case parameter: AnnotatedParameter =>
        parameter.getOwner.getMember.asInstanceOf[Executable].getParameters()(parameter.getIndex).getName
      case other => other.getName.stripSuffix("_$eq")
    }

    override def findTypeResolver(config: MapperConfig[_], at: AnnotatedClass, base: JavaType): TypeResolverBuilder[_] =
      if (!hasCaseName(at)) null
      else {
        val byName = new StdTypeResolverBuilder()
          .init(JsonTypeInfo.Id.NAME, null)
          .inclusion(JsonTypeInfo.As.PROPERTY)
          .typeProperty("@type")
        // A class may have joined its family after it was written.
        if (Modifier.isAbstract(at.getModifiers)) byName else byName.defaultImpl(at.getRawType)
      }

    override def findSubtypes(at: Annotated): java.util.List[NamedType] = at match {
      case family: AnnotatedClass if hasCaseName(family) && ScalaTypes.isSealed(family.getRawType) =>
        val cases = ScalaTypes.casesOf(family.getRawType)
        require(
          cases.map(caseName).distinct.size == cases.size,
          s"two cases of ${family.getName} have the same simple name; rename one")
        cases.map(it => new NamedType(it, caseName(it))).asJava
      case _ => null
    }

    override def findTypeName(at: AnnotatedClass): String = if (hasCaseName(at)) caseName(at.getRawType) else null

    private def hasCaseName(at: AnnotatedClass): Boolean =
      !at.hasAnnotation(classOf[JsonTypeInfo]) && !at.hasAnnotation(classOf[JsonDeserialize]) &&
        ScalaTypes.isInSealedFamily(at.getRawType) && ScalaTypes.enumOf(at.getRawType).isEmpty

    private def caseName(of: Class[_]): String = of.getSimpleName.stripSuffix("$")
  }

  /** Allows case objects. Rejects the classes of Scala's library that could not be read again. */
  final class Beans extends BeanSerializerModifier {
    override def modifySerializer(
        config: SerializationConfig,
        bean: BeanDescription,
        serializer: JsonSerializer[_]): JsonSerializer[_] = serializer match {
      case _: BeanSerializerBase if ScalaTypes.isLibrary(bean.getBeanClass) =>
        throw new IllegalArgumentException(s"${bean.getBeanClass.getName} has no JSON form; store plain values instead")
      case _: UnknownSerializer if classOf[Product].isAssignableFrom(bean.getBeanClass) =>
        new ToEmptyObjectSerializer(bean.getBeanClass) {}
      case _ => ofEnum(bean.getBeanClass, serializer)(_.writeString(_))
    }

    override def modifyKeySerializer(
        config: SerializationConfig,
        key: JavaType,
        bean: BeanDescription,
        serializer: JsonSerializer[_]): JsonSerializer[_] = ofEnum(key.getRawClass, serializer)(_.writeFieldName(_))

    /** Jackson would write `toString` for an enum of Scala 3, but it reads only the names of constants. */
    private def ofEnum(of: Class[_], found: JsonSerializer[_])(write: (JsonGenerator, String) => Unit): JsonSerializer[_] =
      ScalaTypes.enumOf(of) match {
        case Some(family) if found.getClass.getName.startsWith("com.fasterxml.") =>
          require(
            ScalaTypes.casesOf(family) == List(family),
            s"the enum ${family.getName} has no JSON form, because a case has parameters; use a sealed trait")
          new JsonSerializer[Product] {
            override def serialize(value: Product, out: JsonGenerator, all: SerializerProvider): Unit = write(out, value.productPrefix)
          }
        case _ => found
      }
  }
}
