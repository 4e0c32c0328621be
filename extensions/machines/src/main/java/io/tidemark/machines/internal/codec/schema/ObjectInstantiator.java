package io.tidemark.machines.internal.codec.schema;

import com.fasterxml.jackson.annotation.JsonProperty;
import io.tidemark.internal.text.Redaction;
import io.tidemark.machines.internal.reflect.DataFields;
import java.lang.invoke.MethodHandles;
import java.lang.reflect.AccessFlag;
import java.lang.reflect.AnnotatedElement;
import java.lang.reflect.Constructor;
import java.lang.reflect.Field;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Parameter;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Creates objects of one of the application's classes from deserialized field values, when a state
 * machine's command, event or state is read from JSON. It finds a suitable constructor of the Java,
 * Scala or Kotlin class by reflection. Creating an object fails if the constructor changes a value,
 * because the object would then differ from the one that was stored.
 *
 * @param fieldValues reads the fields to restore, in the order in which their values must be passed
 * @param factory the function that turns an array of field values into the object, usually by
 *     invoking the constructor
 * @param isSingleton whether the class has one shared instance, such as a Scala {@code object},
 *     which is returned instead of a new object
 */
public record ObjectInstantiator(FieldValues fieldValues, Factory factory, boolean isSingleton) {
  interface Factory {
    Object create(Object[] values) throws ReflectiveOperationException;
  }

  /**
   * The instantiator of each class, or null if no constructor is usable. All schema versions and
   * state machine types share it, so that the JIT compiler compiles a class's field loops only
   * once.
   */
  private static final ClassValue<@Nullable ObjectInstantiator> BY_CLASS =
      new ClassValue<>() {
        @Override
        protected @Nullable ObjectInstantiator computeValue(Class<?> type) {
          return withBestConstructor(type);
        }
      };

  private ObjectInstantiator(Class<?> type, List<Field> fields, Factory factory) {
    this(new FieldValues(type, fields), factory, false);
  }

  /** Returns the fields to restore, in the order in which their values must be passed. */
  public List<Field> fields() {
    return fieldValues.fields();
  }

  /**
   * Returns the instantiator for a class, or throws if its instances cannot be restored exactly
   * from their fields.
   */
  public static ObjectInstantiator of(Class<?> type) {
    boolean isAbstract = TypeIntrospection.isAbstract(type);
    Object singleton =
        isAbstract || TypeIntrospection.isPlatformClass(type)
            ? null
            : SharedInstances.singletonOf(type);
    if (singleton != null) {
      return new ObjectInstantiator(new FieldValues(type, List.of()), values -> singleton, true);
    }
    String problem = OpaqueClasses.findProblem(type);
    if (problem != null) {
      throw CodecException.needsConverter(type, problem);
    } else if (isAbstract) {
      throw CodecException.needsConverter(type, "is abstract, so its classes are unknown; seal it");
    } else if (SharedInstances.reliesOnIdentity(type)) {
      throw CodecException.needsConverter(
          type, "has constants that no copy would be equal to; make it an enum, implement equals");
    }
    ObjectInstantiator instantiator = BY_CLASS.get(type);
    if (instantiator == null || instantiator.mayLoseCapturedArgument(type)) {
      throw CodecException.needsConverter(
          type, "cannot be created from its fields; make it a record in an open package");
    }
    return instantiator;
  }

  /**
   * Returns whether a lazy Kotlin property may have captured a constructor argument that no field
   * holds, and that would therefore not be stored.
   */
  private boolean mayLoseCapturedArgument(Class<?> type) {
    return isKotlin(type)
        && Stream.of(type.getDeclaredFields()).anyMatch(DataFields::isLazy)
        && SharedInstances.constructorsOf(type)
            .anyMatch(it -> it.getParameterCount() > fields().size());
  }

  private static boolean isKotlin(Class<?> type) {
    return Stream.of(type.getDeclaredAnnotations())
        .anyMatch(it -> it.annotationType().getName().equals("kotlin.Metadata"));
  }

  /**
   * Matches a constructor's parameters to fields in declaration order, or returns null if their
   * types differ. Kotlin omits parameter names, but declares the primary constructor's properties
   * first.
   */
  private static @Nullable List<Field> fieldsByPosition(
      Constructor<?> constructor, List<Field> allFields) {
    Class<?> type = constructor.getDeclaringClass();
    int count = constructor.getParameterCount();
    List<Field> fields =
        count < allFields.size() && isKotlin(type)
            ? allFields.stream().filter(it -> it.getDeclaringClass() == type).limit(count).toList()
            : allFields;
    List<Class<?>> types = fields.stream().<Class<?>>map(Field::getType).toList();
    return types.equals(List.of(constructor.getParameterTypes())) ? fields : null;
  }

  /**
   * Returns an instantiator for the constructor that restores the most fields, or null if no
   * constructor is usable.
   */
  private static @Nullable ObjectInstantiator withBestConstructor(Class<?> type) {
    List<Field> allFields = TypeIntrospection.fieldsOf(type);
    if (type.isHidden()
        || !allFields.stream().allMatch(it -> !it.isSynthetic() && it.trySetAccessible())) {
      return null;
    }
    return Stream.of(type.getDeclaredConstructors())
        .filter(Constructor::trySetAccessible)
        .sorted(
            Comparator.<Constructor<?>>comparingInt(it -> -it.getParameterCount())
                .thenComparing(Constructor::toString))
        .map(
            it -> {
              List<Field> named = type.isRecord() ? null : fieldsByName(it, allFields);
              if (it.getParameterCount() == 0 && !type.isRecord()) {
                return new ObjectInstantiator(
                    type,
                    allFields,
                    values -> setFields(factoryFor(it).create(new Object[0]), allFields, values));
              } else if (named != null) {
                return new ObjectInstantiator(type, named, factoryFor(it));
              }
              List<Field> ordered = fieldsByPosition(it, allFields);
              return ordered == null ? null : new ObjectInstantiator(type, ordered, factoryFor(it));
            })
        .filter(Objects::nonNull)
        .reduce((best, it) -> it.fields().size() > best.fields().size() ? it : best)
        .orElse(null);
  }

  /**
   * Returns a function that invokes the constructor. For a case of a Scala 3 enum, it uses a method
   * handle, because reflection does not instantiate classes that are marked as enums.
   */
  private static Factory factoryFor(Constructor<?> constructor) {
    if (!constructor.getDeclaringClass().accessFlags().contains(AccessFlag.ENUM)) {
      return constructor::newInstance;
    }
    return values -> {
      try {
        return MethodHandles.lookup().unreflectConstructor(constructor).invokeWithArguments(values);
      } catch (Throwable e) {
        throw new InvocationTargetException(e);
      }
    };
  }

  /**
   * Returns the field with the same name and type for each of a constructor's parameters, or null
   * if a parameter has no such field.
   */
  private static @Nullable List<Field> fieldsByName(
      Constructor<?> constructor, List<Field> allFields) {
    List<Field> matched = new ArrayList<>();
    for (Parameter parameter : constructor.getParameters()) {
      String name = jsonNameOf(parameter, parameter.getName());
      allFields.stream()
          .filter(
              it ->
                  it.getType() == parameter.getType()
                      && (it.getName().equals(parameter.getName())
                          || jsonNameOf(it, it.getName()).equals(name)))
          .reduce((inherited, own) -> own)
          .ifPresent(matched::add);
    }
    return matched.size() == constructor.getParameterCount() ? matched : null;
  }

  /**
   * Returns the name that {@code JsonProperty} gives a field or parameter, or else its declared
   * name.
   */
  public static String jsonNameOf(AnnotatedElement element, String declaredName) {
    JsonProperty annotation = element.getAnnotation(JsonProperty.class);
    return annotation == null || annotation.value().isEmpty() ? declaredName : annotation.value();
  }

  private static Object setFields(Object target, List<Field> fields, Object[] values)
      throws IllegalAccessException {
    for (int i = 0; i < values.length; i++) {
      fields.get(i).set(target, values[i]);
    }
    return target;
  }

  /**
   * Creates an object from its field values, and throws if the constructor rejects or changes one.
   */
  public Object create(Class<?> type, Object[] values) {
    Object created;
    try {
      created = factory.create(values);
    } catch (ReflectiveOperationException e) {
      throw new CodecException(
          "the constructor of %s fails: %s; let it accept stored values%s",
          type.getSimpleName(),
          Redaction.describe(Objects.requireNonNullElse(e.getCause(), e)),
          CodecException.OR_CONVERTER);
    }
    fieldValues.requireKept(values, created);
    return created;
  }
}
