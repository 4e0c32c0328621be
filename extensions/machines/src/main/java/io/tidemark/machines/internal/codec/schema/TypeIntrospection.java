package io.tidemark.machines.internal.codec.schema;

import akka.Done;
import com.fasterxml.jackson.annotation.JsonSubTypes;
import com.fasterxml.jackson.databind.JavaType;
import com.fasterxml.jackson.databind.type.TypeFactory;
import io.tidemark.machines.internal.reflect.DataFields;
import io.tidemark.serialization.internal.ScalaSupport;
import java.lang.invoke.MethodType;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.OptionalDouble;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Answers the JSON codec's reflective questions about an application's Java and Scala classes:
 * which fields hold data, what their generic types are, and which subclasses a sealed type has.
 */
public final class TypeIntrospection {
  private static final TypeFactory FACTORY = TypeFactory.defaultInstance();

  private static final Map<Class<?>, Class<?>> PRIMITIVE_OPTIONALS =
      Map.of(
          OptionalInt.class,
          int.class,
          OptionalLong.class,
          long.class,
          OptionalDouble.class,
          double.class);

  /**
   * Maps an implementation class, such as that of an enum constant or a heap buffer, to the public
   * class as which its values are stored.
   */
  private static final ClassValue<Class<?>> STORED_CLASSES =
      new ClassValue<>() {
        @Override
        protected Class<?> computeValue(Class<?> type) {
          if (EnumConstants.isConstantClass(type)
              || (isTuple(type) && type.getName().endsWith("$sp"))) {
            return type.getSuperclass();
          }
          if (ScalarFormat.ALL.containsKey(type)) {
            return type;
          }
          return ScalarFormat.ALL.keySet().stream()
              .filter(it -> isAbstract(it) && it.isAssignableFrom(type))
              .findFirst()
              .orElse(type);
        }
      };

  private static final ClassValue<List<Field>> FIELDS =
      new ClassValue<>() {
        @Override
        protected List<Field> computeValue(Class<?> type) {
          List<Field> fields =
              new ArrayList<>(type.getSuperclass() == null ? List.of() : get(type.getSuperclass()));
          Stream.of(type.getDeclaredFields()).filter(DataFields::holdsData).forEach(fields::add);
          return List.copyOf(fields);
        }
      };

  private TypeIntrospection() {}

  public static JavaType javaTypeOf(Class<?> type) {
    return FACTORY.constructType(type);
  }

  /**
   * Returns the reply type of a command or query, which is the last type argument with which it
   * implements {@code requestInterface}.
   */
  public static JavaType replyTypeOf(Class<?> type, Class<?> requestInterface) {
    JavaType erased =
        javaTypeOf(type)
            .findSuperType(requestInterface)
            .containedTypeOrUnknown(requestInterface.getTypeParameters().length - 1);
    return ScalaSupport.FOUND
        .map(it -> it.argumentOf(type, requestInterface, erased, FACTORY))
        .orElse(erased);
  }

  /** Returns the class as which a value is stored, such as {@code List} for a private JDK list. */
  public static Class<?> storedClassOf(Object value) {
    if (value instanceof Record) {
      return value.getClass();
    }
    ContainerType container = ContainerTypes.of(value);
    return container == null ? STORED_CLASSES.get(value.getClass()) : container.type();
  }

  public static Class<?> boxed(Class<?> type) {
    return type.isPrimitive() ? MethodType.methodType(type).wrap().returnType() : type;
  }

  /** Returns whether this is an interface or abstract class. Enums and arrays do not count. */
  public static boolean isAbstract(Class<?> type) {
    return Modifier.isAbstract(type.getModifiers())
        && !EnumConstants.isEnum(type)
        && !type.isArray();
  }

  /**
   * Returns whether the class belongs to the JDK, Scala or Akka, whose fields are inaccessible or
   * may change between releases.
   */
  public static boolean isPlatformClass(Class<?> type) {
    String name = type.getName();
    return type.getClassLoader() == null
        || name.startsWith("java.")
        || name.startsWith(Done.class.getPackageName() + '.')
        || (name.startsWith("scala.")
            && !isTuple(type)
            && type.getSuperclass() != scala.util.Either.class);
  }

  static boolean isTuple(Class<?> type) {
    return type.getName().startsWith("scala.Tuple");
  }

  /**
   * Returns whether a declared type, such as {@code Object} or {@code Number}, is too general to
   * determine the format of its values.
   */
  public static boolean isTooGeneral(Class<?> type) {
    return type == Void.class
        || type == scala.runtime.Nothing$.class
        || (!ScalarFormat.ALL.containsKey(type)
            && !scala.collection.IterableOnce.class.isAssignableFrom(type)
            && ScalarFormat.ALL.keySet().stream().anyMatch(type::isAssignableFrom));
  }

  /**
   * Returns the concrete classes of a sealed type, or only the class itself if it has no known
   * subclasses.
   */
  public static List<Class<?>> concreteClassesOf(Class<?> type) {
    List<Class<?>> subclasses = subclassesOf(type);
    Stream<Class<?>> self =
        subclasses.isEmpty() || !isAbstract(type) ? Stream.of(type) : Stream.empty();
    return Stream.concat(
            self,
            subclasses.stream()
                .filter(it -> it != type)
                .flatMap(it -> concreteClassesOf(it).stream()))
        .distinct()
        .toList();
  }

  /**
   * Returns the subclasses that a sealed Java or Scala type permits, or that {@code JsonSubTypes}
   * lists.
   */
  private static List<Class<?>> subclassesOf(Class<?> type) {
    JsonSubTypes annotation = type.getDeclaredAnnotation(JsonSubTypes.class);
    if (type == scala.util.Either.class) {
      return List.of(scala.util.Left.class, scala.util.Right.class);
    } else if (type.isEnum() || isPlatformClass(type)) {
      return List.of();
    } else if (type.isSealed()) {
      return List.of(type.getPermittedSubclasses());
    } else if (annotation != null) {
      return Stream.of(annotation.value()).<Class<?>>map(JsonSubTypes.Type::value).toList();
    }
    return ScalaSupport.FOUND.map(it -> it.casesOf(type)).orElse(List.of()).stream()
        .filter(it -> it != type)
        .toList();
  }

  /**
   * Returns a class, its superclasses and the other implementations of its sealed supertypes,
   * without abstract classes and those of the JDK, Scala and Akka.
   */
  public static Stream<Class<?>> familyOf(Class<?> type) {
    return Stream.concat(
            concreteClassesOf(type).stream().filter(it -> !isAbstract(it) && !isPlatformClass(it)),
            Stream.concat(Stream.ofNullable(type.getSuperclass()), Stream.of(type.getInterfaces()))
                .flatMap(TypeIntrospection::familyOf))
        .distinct();
  }

  /**
   * Returns the generic type of a subclass, with the type arguments that follow from the declared
   * type.
   */
  public static JavaType narrow(JavaType declared, Class<?> type) {
    return declared.hasGenericTypes() && type.getTypeParameters().length > 0
        ? FACTORY.constructSpecializedType(declared, type, true)
        : javaTypeOf(type);
  }

  /**
   * Gives a converter's stored class the type arguments of the converted type, if their numbers
   * match. Maps are excluded, because a {@code Multimap<K, V>} does not become a {@code Map<K, V>}.
   */
  public static JavaType withTypeArgumentsOf(JavaType converted, Class<?> stored) {
    JavaType[] arguments = converted.getBindings().getTypeParameters().toArray(JavaType[]::new);
    boolean takesSameArguments =
        arguments.length > 0
            && arguments.length == stored.getTypeParameters().length
            && !ContainerType.isMap(stored);
    return takesSameArguments
        ? FACTORY.constructParametricType(stored, arguments)
        : javaTypeOf(stored);
  }

  /** Returns the types of a map's keys and values, or the type of another container's elements. */
  public static List<JavaType> contentTypesOf(JavaType container) {
    Class<?> raw = container.getRawClass();
    if (container.isMapLikeType()) {
      return List.of(container.getKeyType(), container.getContentType());
    } else if (ContainerType.isMap(raw)) {
      return List.of(container.containedTypeOrUnknown(0), container.containedTypeOrUnknown(1));
    } else if (PRIMITIVE_OPTIONALS.containsKey(raw)) {
      return List.of(javaTypeOf(PRIMITIVE_OPTIONALS.get(raw)));
    }
    return List.of(
        raw.isArray() ? container.getContentType() : container.containedTypeOrUnknown(0));
  }

  /** Returns the fields of a class that hold data, with inherited fields first. */
  public static List<Field> fieldsOf(Class<?> type) {
    return FIELDS.get(type);
  }

  /** Returns a field's generic type, with the owner's type arguments filled in. */
  public static JavaType fieldTypeOf(Field field, JavaType owner) {
    Class<?> declaring = field.getDeclaringClass();
    JavaType erased =
        FACTORY.resolveMemberType(
            field.getGenericType(), owner.findSuperType(declaring).getBindings());
    return ScalaSupport.FOUND
        .map(it -> it.typeOfField(declaring, field.getName(), erased, FACTORY))
        .orElse(erased);
  }

  /**
   * Reads an accessible field directly, because its accessor method could return something else.
   *
   * @param owner the object to read, or null for a static field
   */
  public static @Nullable Object readField(Field field, @Nullable Object owner) {
    // The first test only saves time: a failing test for an interface is slow.
    if (!(owner instanceof Record)
        && owner instanceof scala.Product tuple
        && isTuple(tuple.getClass())) {
      // Scala's specialized tuples keep primitives in a subclass's fields, not in this field.
      return tuple.productElement(Integer.parseInt(field.getName().substring(1)) - 1);
    }
    try {
      return field.get(owner);
    } catch (IllegalAccessException e) {
      throw new IllegalStateException(e);
    }
  }
}
