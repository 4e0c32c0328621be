package io.tidemark.machines.internal.codec.schema;

import io.tidemark.machines.internal.reflect.DataFields;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Recognizes classes that the state machines' JSON codec must not serialize field by field, because
 * their fields do not reliably describe their contents.
 *
 * <p>A Guava multimap, for example, keeps its entries in transient fields. Copying the other fields
 * would lose the entries, and comparing the same fields afterwards would not notice the loss. The
 * codec rejects such a class unless the application says how to store it, for example with a {@code
 * ValueConverter} that turns it into a plain value.
 */
public final class OpaqueClasses {
  /**
   * Libraries whose classes are not stored field by field, because their next release may rename
   * the fields.
   */
  private static final Pattern LIBRARIES =
      Pattern.compile(
          "(com.google.(common|gson|protobuf)|com.fasterxml|io.vavr|org.joda|org.eclipse.collections|kotlinx)[.].*");

  private static final Set<String> SERIALIZATION_METHODS =
      Set.of("writeObject", "writeExternal", "writeReplace", "readResolve");

  private record Traits(boolean hasEquals, boolean hasTransientFields) {}

  private static final ClassValue<Traits> TRAITS =
      new ClassValue<>() {
        @Override
        protected Traits computeValue(Class<?> type) {
          return new Traits(
              hierarchyOf(type)
                  .flatMap(it -> Stream.of(it.getDeclaredMethods()))
                  .anyMatch(OpaqueClasses::isEqualsMethod),
              hierarchyOf(type)
                  .flatMap(OpaqueClasses::instanceFieldsOf)
                  .anyMatch(
                      it -> Modifier.isTransient(it.getModifiers()) && !DataFields.isLazy(it)));
        }
      };

  private OpaqueClasses() {}

  /** Returns whether the class overrides {@code Object.equals}. */
  public static boolean hasEquals(Class<?> type) {
    return TRAITS.get(type).hasEquals();
  }

  /**
   * Returns whether the class has transient fields other than lazy values. Only its {@code equals}
   * can tell whether they are caches or contents.
   */
  public static boolean hasTransientFields(Class<?> type) {
    return TRAITS.get(type).hasTransientFields();
  }

  /** Returns the reason why a class cannot be stored field by field, or null if none is known. */
  public static @Nullable String findProblem(Class<?> type) {
    if (type.isRecord()) {
      return null;
    }
    if (Collection.class.isAssignableFrom(type) || Map.class.isAssignableFrom(type)) {
      return "is a collection that cannot be created again; use a standard collection, or a field of type List, Set or Map";
    }
    if (TypeIntrospection.isPlatformClass(type)
        || hierarchyOf(type).anyMatch(OpaqueClasses::hidesData)) {
      return "keeps its data in a private form; use a plain value such as a string or a record";
    }
    if (hasTransientFields(type)
        && !TypeIntrospection.isAbstract(type)
        && (!hasEquals(type) || TypeIntrospection.fieldsOf(type).isEmpty())) {
      return "has transient fields whose contents could be lost; keep its data in ordinary fields and implement equals";
    }
    return null;
  }

  /**
   * Returns whether a class's fields are private details of a library, or the class customizes Java
   * serialization, which suggests that its fields are not its contents.
   */
  private static boolean hidesData(Class<?> type) {
    return LIBRARIES.matcher(type.getName()).matches()
        || (type.getName().startsWith("java.") && instanceFieldsOf(type).findAny().isPresent())
        || Stream.of(type.getDeclaredMethods())
            .anyMatch(it -> SERIALIZATION_METHODS.contains(it.getName()));
  }

  private static boolean isEqualsMethod(Method method) {
    return method.getName().equals("equals")
        && List.of(method.getParameterTypes()).equals(List.of(Object.class));
  }

  private static Stream<Class<?>> hierarchyOf(Class<?> type) {
    return Stream.<Class<?>>iterate(
        type, it -> it != null && it != Object.class, Class::getSuperclass);
  }

  private static Stream<Field> instanceFieldsOf(Class<?> type) {
    return Stream.of(type.getDeclaredFields()).filter(it -> !Modifier.isStatic(it.getModifiers()));
  }
}
