package io.tidemark.serialization.internal;

import com.fasterxml.jackson.annotation.JsonCreator;
import com.fasterxml.jackson.annotation.JsonSubTypes;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import com.fasterxml.jackson.annotation.JsonTypeName;
import com.fasterxml.jackson.annotation.JsonValue;
import com.fasterxml.jackson.databind.DatabindContext;
import com.fasterxml.jackson.databind.JavaType;
import com.fasterxml.jackson.databind.annotation.JsonDeserialize;
import com.fasterxml.jackson.databind.annotation.JsonSerialize;
import com.fasterxml.jackson.databind.cfg.MapperConfig;
import com.fasterxml.jackson.databind.introspect.Annotated;
import com.fasterxml.jackson.databind.introspect.AnnotatedClass;
import com.fasterxml.jackson.databind.introspect.AnnotatedMember;
import com.fasterxml.jackson.databind.introspect.NopAnnotationIntrospector;
import com.fasterxml.jackson.databind.jsontype.NamedType;
import com.fasterxml.jackson.databind.jsontype.TypeResolverBuilder;
import com.fasterxml.jackson.databind.jsontype.impl.StdTypeResolverBuilder;
import com.fasterxml.jackson.databind.jsontype.impl.TypeIdResolverBase;
import io.tidemark.internal.text.RejectedValueException;
import java.lang.reflect.Modifier;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Makes Jackson treat a sealed type as if it had {@code JsonTypeInfo} and {@code JsonSubTypes}.
 * Otherwise {@code Credit(100)} and {@code Debit(100)} would both be written as {@code
 * {"cents":100}}. The application's own annotations take precedence.
 *
 * <p>Only a value that is declared with the sealed type gets a name. A value that is declared as
 * {@code Credit} needs none, and a record key must keep its bytes to stay in its partition.
 */
final class SealedTypeNames extends NopAnnotationIntrospector {
  /** The property with the subtype's name, which is the same for Scala's sealed traits. */
  static final String PROPERTY = "@type";

  /** Returns the classes that a value of the type can have, as far as the type is sealed. */
  static List<Class<?>> casesOf(Class<?> type) {
    if (!isSealed(type)) {
      return List.of(type);
    }
    Stream<Class<?>> itself = isAbstract(type) ? Stream.empty() : Stream.of(type);
    Stream<Class<?>> subtypes =
        Stream.of(type.getPermittedSubclasses()).flatMap(it -> casesOf(it).stream());
    return Stream.concat(itself, subtypes).distinct().toList();
  }

  /** The compiler seals an enum whose constants have bodies, and the JDK seals {@code ZoneId}. */
  static boolean isSealed(Class<?> type) {
    return type.isSealed() && !type.isEnum() && !JsonMappers.isFromJdk(type);
  }

  static boolean isPermittedSubtype(Class<?> type) {
    return Stream.concat(Stream.ofNullable(type.getSuperclass()), Stream.of(type.getInterfaces()))
        .anyMatch(SealedTypeNames::isSealed);
  }

  static String nameOf(Class<?> type) {
    JsonTypeName name = type.getAnnotation(JsonTypeName.class);
    return name == null || name.value().isEmpty() ? type.getSimpleName() : name.value();
  }

  private static boolean isAbstract(Class<?> type) {
    return Modifier.isAbstract(type.getModifiers());
  }

  @Override
  public @Nullable TypeResolverBuilder<?> findTypeResolver(
      MapperConfig<?> config, AnnotatedClass annotated, JavaType type) {
    if (!needsNames(annotated)) {
      return null;
    }
    Class<?> sealed = annotated.getRawType();
    StdTypeResolverBuilder byName =
        new StdTypeResolverBuilder()
            .init(JsonTypeInfo.Id.CUSTOM, new Resolver(config, type))
            .inclusion(JsonTypeInfo.As.PROPERTY)
            .typeProperty(PROPERTY);
    return isAbstract(sealed) ? byName : byName.defaultImpl(sealed);
  }

  private static boolean needsNames(AnnotatedClass type) {
    if (!isSealed(type.getRawType())
        || type.hasAnnotation(JsonTypeInfo.class)
        || hasOwnFormat(type)) {
      return false;
    }
    for (AnnotatedMember method : type.memberMethods()) {
      if (method.hasAnnotation(JsonValue.class)) {
        return false;
      }
    }
    return type.getFactoryMethods().stream().noneMatch(it -> it.hasAnnotation(JsonCreator.class));
  }

  /** Creates the exception for a value whose class would not be known when it is read. */
  static RejectedValueException undeclaredSubclass(Class<?> actual, Class<?> declared) {
    return new RejectedValueException(
        "a %s is declared as %s, and would not be read as what it is; declare its own class, or a sealed type that permits it"
            .formatted(actual.getName(), declared.getSimpleName()));
  }

  /** Returns whether annotations say which code or class reads or writes the class or property. */
  static boolean hasOwnFormat(Annotated annotated) {
    return annotated.hasAnnotation(JsonSerialize.class)
        || annotated.hasAnnotation(JsonDeserialize.class);
  }

  @Override
  public @Nullable TypeResolverBuilder<?> findPropertyTypeResolver(
      MapperConfig<?> config, AnnotatedMember property, JavaType type) {
    return withoutNamesForOwnFormat(config, property, type);
  }

  @Override
  public @Nullable TypeResolverBuilder<?> findPropertyContentTypeResolver(
      MapperConfig<?> config, AnnotatedMember property, JavaType container) {
    return withoutNamesForOwnFormat(config, property, container.getContentType());
  }

  /** A property's own serializer does not expect to be asked for a name. */
  private static @Nullable TypeResolverBuilder<?> withoutNamesForOwnFormat(
      MapperConfig<?> config, AnnotatedMember property, JavaType type) {
    return hasOwnFormat(property)
            && !property.hasAnnotation(JsonTypeInfo.class)
            && needsNames(config.introspectClassAnnotations(type).getClassInfo())
        ? StdTypeResolverBuilder.noTypeInfoBuilder()
        : null;
  }

  /** Completes the subtypes of a sealed type that has its own {@code JsonTypeInfo}. */
  @Override
  public @Nullable List<NamedType> findSubtypes(Annotated annotated) {
    if (!(annotated instanceof AnnotatedClass) || !isSealed(annotated.getRawType())) {
      return null;
    }
    JsonSubTypes listed = annotated.getAnnotation(JsonSubTypes.class);
    return casesOf(annotated.getRawType()).stream()
        .filter(
            type -> listed == null || Stream.of(listed.value()).noneMatch(it -> it.value() == type))
        .map(NamedType::new)
        .toList();
  }

  /**
   * Translates between the subtypes and their names. Jackson's own resolver would write a class
   * that it cannot read, such as a subclass of a {@code non-sealed} class.
   */
  private static final class Resolver extends TypeIdResolverBase {
    private final Map<String, Class<?>> classesByName = new LinkedHashMap<>();
    private final Map<Class<?>, String> namesByClass = new HashMap<>();

    Resolver(MapperConfig<?> config, JavaType sealed) {
      super(sealed, config.getTypeFactory());
      for (Class<?> type : casesOf(sealed.getRawClass())) {
        Class<?> namesake = classesByName.put(nameOf(type), type);
        if (namesake != null) {
          throw new RejectedValueException(
              "%s and %s would both be stored as '%s'; give one another name with @JsonTypeName"
                  .formatted(namesake.getName(), type.getName(), nameOf(type)));
        }
        namesByClass.put(type, nameOf(type));
      }
    }

    @Override
    public String idFromValue(Object value) {
      return idFromValueAndType(value, value.getClass());
    }

    @Override
    public String idFromValueAndType(@Nullable Object value, Class<?> type) {
      String name =
          namesByClass.get(value instanceof Enum<?> constant ? constant.getDeclaringClass() : type);
      if (name == null) {
        throw undeclaredSubclass(type, _baseType.getRawClass());
      }
      return name;
    }

    @Override
    public JavaType typeFromId(DatabindContext context, String name) {
      Class<?> type = classesByName.get(name);
      if (type == null) {
        throw new RejectedValueException(
            "its %s is none of the subtypes %s of %s; deploy a new subtype to the consumers first, and keep a renamed subtype's name with @JsonTypeName"
                .formatted(
                    PROPERTY, classesByName.keySet(), _baseType.getRawClass().getSimpleName()));
      }
      return context.constructSpecializedType(_baseType, type);
    }

    @Override
    public JsonTypeInfo.Id getMechanism() {
      return JsonTypeInfo.Id.CUSTOM;
    }
  }
}
