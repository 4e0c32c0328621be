package io.tidemark.serialization.internal;

import com.fasterxml.jackson.annotation.JsonAnySetter;
import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import com.fasterxml.jackson.databind.BeanDescription;
import com.fasterxml.jackson.databind.DeserializationConfig;
import com.fasterxml.jackson.databind.DeserializationContext;
import com.fasterxml.jackson.databind.JavaType;
import com.fasterxml.jackson.databind.JsonDeserializer;
import com.fasterxml.jackson.databind.JsonMappingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.SerializerProvider;
import com.fasterxml.jackson.databind.deser.AbstractDeserializer;
import com.fasterxml.jackson.databind.deser.BeanDeserializerBase;
import com.fasterxml.jackson.databind.deser.DefaultDeserializationContext;
import com.fasterxml.jackson.databind.deser.ValueInstantiator;
import com.fasterxml.jackson.databind.introspect.AnnotatedClass;
import com.fasterxml.jackson.databind.introspect.AnnotatedField;
import com.fasterxml.jackson.databind.introspect.AnnotatedMember;
import com.fasterxml.jackson.databind.introspect.BeanPropertyDefinition;
import com.fasterxml.jackson.databind.jsontype.NamedType;
import com.fasterxml.jackson.databind.ser.std.BeanSerializerBase;
import com.fasterxml.jackson.databind.ser.std.StdKeySerializers;
import java.io.Serializable;
import java.lang.annotation.Annotation;
import java.lang.reflect.AnnotatedElement;
import java.lang.reflect.Executable;
import java.lang.reflect.Modifier;
import java.util.Calendar;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Finds out, before the first record is written, whether the default mapper would read a type's
 * values as they were written. It follows the type's fields, elements and subtypes, and asks
 * Jackson how it would read each. Where an annotation names the application's own code, that code
 * is trusted.
 */
final class JsonTypeCheck {
  /** Ends the walk for a generic type that contains itself with ever longer type arguments. */
  private static final int MAX_SAME_CLASS = 100;

  private static final String DECLARE_EXACTLY =
      "declare a record, a class or a sealed type instead, or JsonNode for arbitrary JSON";

  private final DeserializationConfig config;
  private final DeserializationContext reading;
  private final SerializerProvider writing;
  private final Class<?> root;
  private final boolean isForWriting;
  private final Set<JavaType> visited = new HashSet<>();

  private JsonTypeCheck(ObjectMapper mapper, Class<?> root, boolean isForWriting) {
    this.config = mapper.getDeserializationConfig();
    this.reading =
        ((DefaultDeserializationContext) mapper.getDeserializationContext())
            .createDummyInstance(config);
    this.writing = mapper.getSerializerProviderInstance();
    this.root = root;
    this.isForWriting = isForWriting;
  }

  /**
   * Checks that each value of the type would be read as it was written.
   *
   * @throws IllegalArgumentException with the path to the field that would not, and a remedy
   */
  static void requireRoundTrip(ObjectMapper mapper, Class<?> type) {
    new JsonTypeCheck(mapper, type, true).visit(mapper.constructType(type), type.getSimpleName());
  }

  /**
   * Checks only what makes a type useless for reading. A reader may have fields that a writer must
   * not have, such as an {@code Object}, because its records may already exist.
   */
  static void requireReadable(ObjectMapper mapper, Class<?> type) {
    new JsonTypeCheck(mapper, type, false).visit(mapper.constructType(type), type.getSimpleName());
  }

  private void visit(JavaType type, String path) {
    Class<?> raw = type.getRawClass();
    if (!visited.add(type)
        || (type.getContentType() == null
            && visited.stream().filter(it -> it.hasRawClass(raw)).count() > MAX_SAME_CLASS)) {
      return;
    }
    requireNoJackson3Annotation(raw, path);
    try {
      if (type.getContentType() != null) {
        visitContainer(type, path);
      } else if (config.findTypeDeserializer(type) != null) {
        visitSubtypes(type, path);
      } else {
        visitValue(type, path);
      }
    } catch (RefusedTypeException e) {
      throw e;
    } catch (JsonMappingException e) {
      refuseUnreadable(type, path, "Jackson cannot handle it: " + e.getOriginalMessage());
    } catch (IllegalArgumentException e) {
      refuseUnreadable(type, path, "Jackson cannot handle it: " + e.getMessage());
    }
  }

  private void visitContainer(JavaType type, String path) throws JsonMappingException {
    JavaType content = type.getContentType();
    if (type.isReferenceType() && content.isReferenceType()) {
      refuseLossy(type, path, "both of its empty values would be null; use a sealed type instead");
    }
    if (addsFieldsToJdkCollection(type.getRawClass())) {
      refuseLossy(
          type, path, "only its elements would be written; put the collection into a field");
    }
    if (type.getKeyType() != null) {
      visitKey(type.getKeyType(), path + "[key]");
    }
    visit(content, type.isReferenceType() ? path : path + "[]");
    try {
      reading.findContextualValueDeserializer(type, null);
    } catch (JsonMappingException e) {
      refuseUnreadable(
          type, path, "Jackson cannot create it; declare a List, Set or Map of java.util instead");
    }
  }

  private boolean addsFieldsToJdkCollection(Class<?> type) {
    Class<?> superclass = type.getSuperclass();
    return !JsonMappers.isFromJdk(type)
        && superclass != null
        && superclass.getPackageName().equals("java.util")
        && !Modifier.isAbstract(superclass.getModifiers())
        && !SealedTypeNames.hasOwnFormat(config.introspectClassAnnotations(type).getClassInfo())
        && Stream.of(type.getDeclaredFields())
            .anyMatch(it -> (it.getModifiers() & (Modifier.STATIC | Modifier.TRANSIENT)) == 0);
  }

  private void visitKey(JavaType type, String path) throws JsonMappingException {
    requireNoJackson3Annotation(type.getRawClass(), path);
    String problem =
        "the keys of a JSON object are text, from which it cannot be restored; use strings, numbers or enums as keys, give the class a @JsonValue and a @JsonCreator, or store a list of entries";
    try {
      reading.findKeyDeserializer(type, null);
    } catch (JsonMappingException e) {
      refuseUnreadable(type, path, problem);
    }
    if (type.isJavaLangObject()
        || (!JsonMappers.isFromJdk(type.getRawClass())
            && writing.findKeySerializer(type, null) instanceof StdKeySerializers.Default)) {
      refuseLossy(type, path, problem);
    }
  }

  private void visitSubtypes(JavaType type, String path) throws JsonMappingException {
    if (type.isConcrete()) {
      visitValue(type, path);
    }
    AnnotatedClass annotated = config.introspectClassAnnotations(type).getClassInfo();
    JsonTypeInfo typeInfo = annotated.getAnnotation(JsonTypeInfo.class);
    List<Class<?>> subtypes =
        config.getSubtypeResolver().collectAndResolveSubtypesByClass(config, annotated).stream()
            .<Class<?>>map(NamedType::getType)
            .filter(it -> !type.hasRawClass(it) && type.isTypeOrSuperTypeOf(it))
            .toList();
    if (subtypes.isEmpty()
        && type.isAbstract()
        && typeInfo != null
        && typeInfo.use() == JsonTypeInfo.Id.NAME
        && typeInfo.defaultImpl() == JsonTypeInfo.class) {
      refuseUnreadable(type, path, "its subtypes are unknown; seal it, or add @JsonSubTypes");
    }
    for (Class<?> subtype : subtypes) {
      JavaType specialized;
      try {
        specialized = config.getTypeFactory().constructSpecializedType(type, subtype);
      } catch (IllegalArgumentException cannotOccur) {
        // For example, a Result<String> is never a Count that implements Result<Long>.
        continue;
      }
      visit(specialized, "%s(%s)".formatted(path, subtype.getSimpleName()));
    }
  }

  private void visitValue(JavaType type, String path) throws JsonMappingException {
    Class<?> raw = type.getRawClass();
    if (raw == Object.class || raw == Serializable.class || raw == Number.class) {
      refuseLossy(
          type,
          path,
          "the JSON would not say which class a value has; %s. If it is a type variable, wrap the generic type in a record that gives its arguments"
              .formatted(DECLARE_EXACTLY));
      return;
    }
    if (Calendar.class.isAssignableFrom(raw) || raw.getName().startsWith("java.sql.")) {
      refuseLossy(type, path, "it would lose its time zone or precision; use java.time instead");
      return;
    }
    if (JsonNode.class.isAssignableFrom(raw)) {
      return;
    }
    if (raw == Map.Entry.class) {
      visitKey(type.containedTypeOrUnknown(0), path + "[key]");
      visit(type.containedTypeOrUnknown(1), path + "[]");
    } else if (raw == Iterable.class) {
      visit(type.containedTypeOrUnknown(0), path + "[]");
    }
    JsonDeserializer<?> reader;
    try {
      reader = reading.findNonContextualValueDeserializer(type);
    } catch (JsonMappingException | IllegalArgumentException e) {
      // Jackson does not say which field is the reason.
      visitFields(type, path);
      throw e;
    }
    switch (Objects.requireNonNullElse(reader.getDelegatee(), reader)) {
      case AbstractDeserializer _ -> {
        // This fails with better advice for Scala's types.
        writing.findValueSerializer(type);
        refuseUnreadable(
            type,
            path,
            "it is abstract and not sealed, so its subtypes are unknown; " + DECLARE_EXACTLY);
      }
      case BeanDeserializerBase bean -> visitObject(type, bean, path);
      default -> {}
    }
  }

  private void visitObject(JavaType type, BeanDeserializerBase reader, String path)
      throws JsonMappingException {
    ValueInstantiator creator = reader.getValueInstantiator();
    boolean isWrittenByFields = writing.findValueSerializer(type) instanceof BeanSerializerBase;
    if (creator.canCreateUsingDelegate() || (!isWrittenByFields && creator.canInstantiate())) {
      return;
    }
    if (!creator.canCreateUsingDefault() && !creator.canCreateFromObjectWith()) {
      refuseUnreadable(
          type,
          path,
          "Jackson finds no constructor for it; make it a record, or a static class with a @JsonCreator or a constructor without parameters");
    }
    visitFields(type.isAbstract() ? reader.getValueType() : type, path);
  }

  private void visitFields(JavaType type, String path) throws JsonMappingException {
    BeanDescription bean = config.introspect(type);
    BeanDescription written = writing.getConfig().introspect(type);
    Set<String> writtenNames = new HashSet<>();
    written.findProperties().stream()
        .filter(BeanPropertyDefinition::couldSerialize)
        .forEach(it -> writtenNames.add(it.getName()));
    JsonIgnoreProperties ignored = written.getClassInfo().getAnnotation(JsonIgnoreProperties.class);
    writtenNames.removeAll(JsonIgnoreProperties.Value.from(ignored).findIgnoredForSerialization());
    for (BeanPropertyDefinition property : bean.findProperties()) {
      AnnotatedMember member = property.getMutator();
      if (member != null
          && (!isForWriting || writtenNames.contains(property.getName()))
          && !SealedTypeNames.hasOwnFormat(member)
          && !member.hasAnnotation(JsonTypeInfo.class)) {
        visit(
            config
                .getAnnotationIntrospector()
                .refineDeserializationType(config, member, property.getPrimaryType()),
            path + "." + property.getInternalName());
      }
    }
    visitGetters(bean, written, path);
  }

  /** Checks the data that only a getter writes, because its field is transient or ignored. */
  private void visitGetters(BeanDescription bean, BeanDescription written, String path) {
    GetterOnlyProperties.Findings getters = GetterOnlyProperties.examine(config, bean);
    getters
        .restored()
        .forEach(
            (name, field) -> {
              if (!SealedTypeNames.hasOwnFormat(field)
                  && !field.hasAnnotation(JsonTypeInfo.class)) {
                visit(field.getType(), path + "." + name);
              }
            });
    for (GetterOnlyProperties.Doubt doubt : getters.doubtful()) {
      refuseLossy(
          doubt.property().getPrimaryType(),
          path + "." + doubt.property().getInternalName(),
          "its getter may return the transient or ignored field '%s', which nothing would restore; add a setter, or mark a computed getter with @JsonProperty(access = READ_ONLY)"
              .formatted(doubt.field()));
    }
    AnnotatedMember anyGetter = written.findAnyGetter();
    if (anyGetter != null
        && bean.findAnySetterAccessor() == null
        && !hasAnySetterParameter(bean.getBeanClass())
        && (anyGetter instanceof AnnotatedField
            || GetterOnlyProperties.hasUnwrittenMap(config, bean))) {
      refuseLossy(
          anyGetter.getType(),
          path + "." + anyGetter.getName(),
          "nothing would restore the entries of its @JsonAnyGetter; add a @JsonAnySetter");
    }
  }

  private static boolean hasAnySetterParameter(Class<?> type) {
    return Stream.<Executable>concat(
            Stream.of(type.getDeclaredMethods()), Stream.of(type.getDeclaredConstructors()))
        .flatMap(it -> Stream.of(it.getParameters()))
        .anyMatch(it -> it.isAnnotationPresent(JsonAnySetter.class));
  }

  /** Jackson 2 ignores Jackson 3's annotations, and would use other names or formats. */
  private void requireNoJackson3Annotation(Class<?> type, String path) {
    if (JsonMappers.isFromJdk(type)) {
      return;
    }
    List<Executable> executables =
        Stream.<Executable>concat(
                Stream.of(type.getDeclaredMethods()), Stream.of(type.getDeclaredConstructors()))
            .toList();
    Annotation found =
        Stream.<Stream<? extends AnnotatedElement>>of(
                Stream.of(type),
                Stream.of(type.getDeclaredFields()),
                executables.stream(),
                executables.stream().flatMap(it -> Stream.of(it.getParameters())))
            .flatMap(it -> it)
            .flatMap(it -> Stream.of(it.getDeclaredAnnotations()))
            // The application's own annotation can stand for several of Jackson's.
            .flatMap(
                it -> Stream.concat(Stream.of(it), Stream.of(it.annotationType().getAnnotations())))
            .filter(it -> isFromJackson3(it.annotationType()))
            .findFirst()
            .orElse(null);
    if (found != null || isFromJackson3(type)) {
      throw new RefusedTypeException(
          root,
          path,
          type,
          "it uses Jackson 3's %s, which Tidemark's Jackson 2 does not know; write a Serializer and a Deserializer that call your own mapper"
              .formatted((found == null ? type : found.annotationType()).getSimpleName()));
    }
    Stream.concat(Stream.ofNullable(type.getSuperclass()), Stream.of(type.getInterfaces()))
        .forEach(it -> requireNoJackson3Annotation(it, path));
  }

  private static boolean isFromJackson3(Class<?> type) {
    return type.getName().startsWith("tools.jackson.");
  }

  /** Refuses a type whose values are read as something else. */
  private void refuseLossy(JavaType type, String path, String problem) {
    if (isForWriting) {
      throw new RefusedTypeException(root, path, type.getRawClass(), problem);
    }
  }

  /** Refuses a type that cannot be read. A reader can do without it in a field that is null. */
  private void refuseUnreadable(JavaType type, String path, String problem) {
    if (isForWriting || type.hasRawClass(root)) {
      throw new RefusedTypeException(root, path, type.getRawClass(), problem);
    }
  }

  private static final class RefusedTypeException extends IllegalArgumentException {
    RefusedTypeException(Class<?> root, String path, Class<?> type, String problem) {
      super(
          "%s would not be read from JSON as it was written, because of the %s at %s: %s. To choose the format yourself, pass an ObjectMapper"
              .formatted(root.getName(), type.getSimpleName(), path, problem));
    }
  }
}
