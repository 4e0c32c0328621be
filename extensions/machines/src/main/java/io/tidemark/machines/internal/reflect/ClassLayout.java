package io.tidemark.machines.internal.reflect;

import com.fasterxml.jackson.annotation.JsonIgnore;
import io.tidemark.serialization.internal.ScalaSupport;
import java.lang.reflect.Field;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.Type;
import java.nio.ByteBuffer;
import java.time.Instant;
import java.time.ZonedDateTime;
import java.util.Collection;
import java.util.Comparator;
import java.util.Date;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Caches how to traverse the objects of a class by reflection: as a number, as a collection, field
 * by field, and so on. Replicas traverse the states of state machines very often, to hash them and
 * to estimate their heap size, so each class is analyzed only once.
 *
 * @param kind how objects of the class are traversed
 * @param fields the fields to visit, sorted by name, if the class is an ordinary class, a record or
 *     a Scala case class; otherwise empty
 * @param fieldLoop passes each of these fields to a visitor, and adds up the results
 */
record ClassLayout(Kind kind, List<FieldLayout> fields, FieldLoop<FieldVisitor> fieldLoop) {
  /** Computes a number from each field of an object, such as its hash. */
  interface FieldVisitor {
    long visitIntegerField(FieldLayout field, long value);

    /** Visits a field that is neither an int nor a long. Other primitives are boxed. */
    long visitOtherField(FieldLayout field, @Nullable Object value);
  }

  /**
   * How objects are traversed. The order matters, because a class gets the first kind that matches.
   */
  enum Kind {
    NUMBER(Number.class),
    BOOLEAN(Boolean.class),
    ENUM(Enum.class),
    INSTANT(Instant.class),
    ZONED(ZonedDateTime.class),
    DATE(Date.class),
    OPTIONAL(Optional.class),
    REFERENCE(AtomicReference.class),
    BUFFER(ByteBuffer.class),
    COLLECTION(Collection.class),
    MAP(Map.class),
    ENTRY(Map.Entry.class),
    SCALA_COLLECTION(scala.collection.Iterable.class),
    PRODUCT(scala.Product.class),
    TEXT(CharSequence.class),
    ARRAY(Object[].class),
    FIELDS(Object.class),
    HIDDEN(Object.class);

    private final Class<?> type;

    Kind(Class<?> type) {
      this.type = type;
    }
  }

  /**
   * One field that a traversal visits.
   *
   * @param holdsSealedType whether the field's declared type mentions a sealed type of the
   *     application
   */
  record FieldLayout(Field field, int nameHash, boolean holdsSealedType) {
    private FieldLoop.Step<FieldVisitor> asStep() {
      if (field.getType() == long.class || field.getType() == int.class) {
        return new FieldLoop.OnInteger<>(
            field, (visitor, value) -> visitor.visitIntegerField(this, value));
      }
      return new FieldLoop.OnValue<>(
          field, (visitor, value) -> visitor.visitOtherField(this, value));
    }

    @Nullable Object read(Object owner) {
      try {
        return field.get(owner);
      } catch (IllegalAccessException e) {
        throw new IllegalStateException(e);
      }
    }
  }

  /** The JDK classes whose {@code toString} describes their contents identically in every JVM. */
  private static final Pattern STABLE_TEXT_CLASSES =
      Pattern.compile(
          "java\\.time\\.\\w+|java\\..*\\.(Character|UUID|URI|Currency|Locale|BitSet|AtomicBoolean|Optional\\w+)");

  /**
   * Library classes whose fields are not traversed, because they are inaccessible, are caches, or
   * lead to a whole actor system.
   */
  private static final Pattern LIBRARY_CLASSES =
      Pattern.compile(
          "(java|javax|jdk|sun|scala|akka|org.apache|org.joda|io.vavr|com.google|.*protobuf\\w*)[.].*");

  private static final ClassValue<ClassLayout> LAYOUTS =
      new ClassValue<>() {
        @Override
        protected ClassLayout computeValue(Class<?> type) {
          Kind kind = kindOf(type);
          return new ClassLayout(
              kind, kind == Kind.FIELDS || kind == Kind.PRODUCT ? fieldsOf(type) : List.of());
        }
      };

  ClassLayout(Kind kind, List<FieldLayout> fields) {
    this(kind, fields, new FieldLoop<>(fields.stream().map(FieldLayout::asStep).toList()));
  }

  static ClassLayout of(Class<?> type) {
    return LAYOUTS.get(type);
  }

  /**
   * Returns whether the declared type of the named field mentions a sealed type of the application.
   */
  boolean fieldHoldsSealedType(String fieldName) {
    for (FieldLayout fieldLayout : fields) {
      if (fieldLayout.holdsSealedType() && fieldLayout.field().getName().equals(fieldName)) {
        return true;
      }
    }
    return false;
  }

  private static Kind kindOf(Class<?> type) {
    if (type.isArray()) {
      return Kind.ARRAY;
    }
    Kind kind =
        Stream.of(Kind.values())
            .filter(it -> it.type.isAssignableFrom(type))
            .findFirst()
            .orElseThrow();
    if (kind != Kind.FIELDS || type.isRecord()) {
      return kind;
    }
    if (STABLE_TEXT_CLASSES.matcher(type.getName()).matches()) {
      return Kind.TEXT;
    }
    return hierarchyOf(type).anyMatch(it -> LIBRARY_CLASSES.matcher(it.getName()).matches())
        ? Kind.HIDDEN
        : kind;
  }

  private static Stream<Class<?>> hierarchyOf(Class<?> type) {
    return Stream.<Class<?>>iterate(type, it -> it != Object.class, Class::getSuperclass);
  }

  private static List<FieldLayout> fieldsOf(Class<?> type) {
    return hierarchyOf(type)
        .flatMap(it -> Stream.of(it.getDeclaredFields()))
        .filter(DataFields::holdsData)
        .filter(it -> !it.isSynthetic() && !it.isAnnotationPresent(JsonIgnore.class))
        .filter(Field::trySetAccessible)
        .sorted(Comparator.comparing(Field::getName))
        .map(
            it ->
                new FieldLayout(
                    it, it.getName().hashCode(), mentionsSealedType(it.getGenericType())))
        .toList();
  }

  /**
   * Returns whether a type, its element type or a type argument is a sealed type of the
   * application.
   */
  private static boolean mentionsSealedType(Type type) {
    if (type instanceof ParameterizedType generic) {
      return mentionsSealedType(generic.getRawType())
          || Stream.of(generic.getActualTypeArguments()).anyMatch(ClassLayout::mentionsSealedType);
    }
    if (!(type instanceof Class<?> rawClass)) {
      return false;
    }
    if (rawClass.isArray()) {
      return mentionsSealedType(rawClass.componentType());
    }
    return !rawClass.isEnum()
        && !LIBRARY_CLASSES.matcher(rawClass.getName()).matches()
        && isSealed(rawClass);
  }

  private static boolean isSealed(Class<?> type) {
    return type.isSealed()
        || ScalaSupport.FOUND.filter(it -> !it.casesOf(type).equals(List.of(type))).isPresent();
  }
}
