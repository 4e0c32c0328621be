package io.tidemark.serialization.internal;

import com.fasterxml.jackson.annotation.JsonIgnore;
import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.databind.BeanDescription;
import com.fasterxml.jackson.databind.DeserializationConfig;
import com.fasterxml.jackson.databind.JavaType;
import com.fasterxml.jackson.databind.deser.BeanDeserializerBuilder;
import com.fasterxml.jackson.databind.deser.BeanDeserializerModifier;
import com.fasterxml.jackson.databind.deser.SettableBeanProperty;
import com.fasterxml.jackson.databind.deser.impl.SetterlessProperty;
import com.fasterxml.jackson.databind.introspect.AnnotatedField;
import com.fasterxml.jackson.databind.introspect.AnnotatedMethod;
import com.fasterxml.jackson.databind.introspect.AnnotationMap;
import com.fasterxml.jackson.databind.introspect.BeanPropertyDefinition;
import com.fasterxml.jackson.databind.introspect.TypeResolutionContext;
import com.fasterxml.jackson.databind.util.SimpleBeanPropertyDefinition;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Restores the properties that are written through a getter, but have no setter, constructor
 * argument or written field. If such a getter exposes a transient or ignored field, the property is
 * read into that field. Any other getter counts as computed, and its property is not read.
 *
 * <p>Jackson would add a collection's elements to whatever the getter returns. That loses them if
 * the getter returns a copy, and doubles them if it returns a stored field or a cache.
 */
final class GetterOnlyProperties extends BeanDeserializerModifier {
  /**
   * The getter-only properties of a class that are not clearly computed.
   *
   * @param restored the field that each property is read into, by the property's name
   * @param doubtful the properties that may have the only copy of a field, but cannot be restored
   */
  record Findings(Map<String, AnnotatedField> restored, List<Doubt> doubtful) {}

  record Doubt(BeanPropertyDefinition property, String field) {}

  @Override
  public List<BeanPropertyDefinition> updateProperties(
      DeserializationConfig config, BeanDescription bean, List<BeanPropertyDefinition> properties) {
    Map<String, AnnotatedField> restored = examine(config, bean).restored();
    List<BeanPropertyDefinition> updated = new ArrayList<>();
    for (BeanPropertyDefinition property : properties) {
      AnnotatedField field = restored.get(property.getName());
      updated.add(
          field == null
              ? property
              : SimpleBeanPropertyDefinition.construct(config, field, property.getFullName()));
    }
    return updated;
  }

  @Override
  public BeanDeserializerBuilder updateBuilder(
      DeserializationConfig config, BeanDescription bean, BeanDeserializerBuilder builder) {
    List<SettableBeanProperty> properties = new ArrayList<>();
    builder.getProperties().forEachRemaining(properties::add);
    for (SettableBeanProperty property : properties) {
      if (property instanceof SetterlessProperty) {
        builder.removeProperty(property.getFullName());
        builder.addIgnorable(property.getName());
      }
    }
    return builder;
  }

  /** Finds the unwritten fields that a class's getters expose. */
  static Findings examine(DeserializationConfig config, BeanDescription bean) {
    List<AnnotatedField> unwritten = unwrittenFieldsOf(config, bean);
    Map<String, AnnotatedField> restored = new HashMap<>();
    List<BeanPropertyDefinition> others = new ArrayList<>();
    List<AnnotatedField> lost = new ArrayList<>(unwritten);
    for (BeanPropertyDefinition property : bean.findProperties()) {
      if (!isGetterOnly(property, bean)) {
        // A transient field can also be stored through a getter and a setter.
        lost.removeIf(field -> hasSameName(field, property));
        continue;
      }
      AnnotatedField field = fieldExposedBy(property, unwritten, bean);
      if (field == null) {
        others.add(property);
      } else {
        lost.remove(field);
        restored.put(property.getName(), withAnnotationsOf(property.getGetter(), field));
      }
    }
    List<Doubt> doubtful = new ArrayList<>();
    for (BeanPropertyDefinition property : others) {
      lost.stream()
          .filter(field -> hasSameName(field, property) || hasSameElements(field, property))
          .forEach(field -> doubtful.add(new Doubt(property, field.getName())));
    }
    return new Findings(restored, doubtful);
  }

  /** Returns whether the class has a map that is not written as a field. */
  static boolean hasUnwrittenMap(DeserializationConfig config, BeanDescription bean) {
    return unwrittenFieldsOf(config, bean).stream().anyMatch(it -> it.getType().isMapLikeType());
  }

  private static List<AnnotatedField> unwrittenFieldsOf(
      DeserializationConfig config, BeanDescription bean) {
    Set<String> ignored = ignoredNamesOf(bean);
    List<AnnotatedField> fields = new ArrayList<>();
    for (JavaType owner = bean.getType();
        owner != null && !JsonMappers.isFromJdk(owner.getRawClass());
        owner = owner.getSuperClass()) {
      var types = new TypeResolutionContext.Basic(config.getTypeFactory(), owner.getBindings());
      for (Field field : owner.getRawClass().getDeclaredFields()) {
        boolean isUnwritten =
            Modifier.isTransient(field.getModifiers())
                || field.isAnnotationPresent(JsonIgnore.class)
                || ignored.contains(field.getName());
        if (isUnwritten && !Modifier.isStatic(field.getModifiers())) {
          fields.add(new AnnotatedField(types, field, new AnnotationMap()));
        }
      }
    }
    return fields;
  }

  private static Set<String> ignoredNamesOf(BeanDescription bean) {
    return JsonIgnoreProperties.Value.from(
            bean.getClassInfo().getAnnotation(JsonIgnoreProperties.class))
        .getIgnored();
  }

  /** A getter that the application has declared as ignored or read-only does not count. */
  private static boolean isGetterOnly(BeanPropertyDefinition property, BeanDescription bean) {
    if (!property.hasGetter()
        || property.couldDeserialize()
        || ignoredNamesOf(bean).contains(property.getName())) {
      return false;
    }
    JsonProperty declared = property.getGetter().getAnnotation(JsonProperty.class);
    return declared == null || declared.access() != JsonProperty.Access.READ_ONLY;
  }

  private static @Nullable AnnotatedField fieldExposedBy(
      BeanPropertyDefinition property, List<AnnotatedField> unwritten, BeanDescription bean) {
    JavaType returned = property.getGetter().getType();
    for (AnnotatedField field : unwritten) {
      boolean hasSameType =
          field.getType().equals(returned)
              || (returned.isTypeOrSuperTypeOf(field.getRawType())
                  && hasSameElements(field, property));
      // A record's fields cannot be set, even with reflection.
      if (hasSameType
          && !bean.getBeanClass().isRecord()
          && (hasSameName(field, property)
              || (returned.isContainerType() && returnsField(property.getGetter(), field, bean)))) {
        return field;
      }
    }
    return null;
  }

  private static boolean hasSameName(AnnotatedField field, BeanPropertyDefinition property) {
    return field.getName().equalsIgnoreCase(property.getInternalName());
  }

  private static boolean hasSameElements(AnnotatedField field, BeanPropertyDefinition property) {
    JavaType elements = field.getType().getContentType();
    return elements != null && elements.equals(property.getGetter().getType().getContentType());
  }

  /** Finds out on a new instance whether a getter returns a field that has another name. */
  @SuppressWarnings("ReferenceEquality") // An equal collection may be a copy.
  private static boolean returnsField(
      AnnotatedMethod getter, AnnotatedField field, BeanDescription bean) {
    try {
      Object instance = bean.instantiateBean(/* fixAccess= */ true);
      if (instance == null) {
        return false;
      }
      getter.fixAccess(true);
      field.fixAccess(true);
      Object returned = getter.getValue(instance);
      // A constant such as List.of() can be the initial value of any field.
      return returned != null
          && returned == field.getValue(instance)
          && returned != getter.getValue(bean.instantiateBean(/* fixAccess= */ true));
    } catch (IllegalArgumentException failsOnEmptyInstance) {
      return false;
    }
  }

  /**
   * Returns the field with the getter's annotations, which decide the format in which the property
   * is written.
   */
  private static AnnotatedField withAnnotationsOf(AnnotatedMethod getter, AnnotatedField field) {
    AnnotationMap annotations = new AnnotationMap();
    Stream.of(getter.getAnnotated().getAnnotations()).forEach(annotations::add);
    return field.withAnnotations(annotations);
  }
}
