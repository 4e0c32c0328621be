package io.tidemark.machines.internal.codec.schema;

import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.Type;
import java.lang.reflect.WildcardType;
import java.nio.charset.StandardCharsets;
import java.util.Collection;
import java.util.HashSet;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.stream.Stream;

/**
 * Hashes the declarations that decide which stored events and states a release can read: class
 * names, fields, enum constants and schema changes. A replica uses the hash to notice that its
 * checkpoint (a local file that saves replaying the whole log at startup) was written by a release
 * with different classes, even if the application has not raised the state machine type's version.
 */
public final class SchemaFingerprint {
  private final Set<Class<?>> visitedClasses = new HashSet<>();

  /** Sorted, because the order of handlers and of reflection differs between JVMs. */
  private final Set<String> declarations = new TreeSet<>();

  private SchemaFingerprint() {}

  /** Returns the hash of a state machine type's event classes, state class and schema changes. */
  public static UUID of(Collection<Class<?>> events, Class<?> state, SchemaHistory changes) {
    SchemaFingerprint fingerprint = new SchemaFingerprint();
    for (Class<?> event : events) {
      fingerprint.declarations.add("event " + event.getName());
      fingerprint.addClass(event);
    }
    TypeIntrospection.familyOf(state).forEach(fingerprint::addClass);
    for (SchemaChangeStep change : changes.steps()) {
      fingerprint.declarations.add(
          change.version()
              + change.getClass().getSimpleName()
              + change.type().getName()
              + fingerprint.collectDetails(change));
    }
    return UUID.nameUUIDFromBytes(
        fingerprint.declarations.toString().getBytes(StandardCharsets.UTF_8));
  }

  /**
   * Returns the strings in a schema change, such as field names, and adds the classes that it
   * mentions to the hashed declarations.
   */
  private String collectDetails(SchemaChangeStep change) {
    StringBuilder names = new StringBuilder();
    for (Field field : TypeIntrospection.fieldsOf(change.getClass())) {
      field.setAccessible(true);
      Object value = TypeIntrospection.readField(field, change);
      if (value instanceof Class<?> type) {
        addClass(type);
      } else if (value instanceof String name) {
        names.append(' ').append(name);
      }
    }
    return names.toString();
  }

  /**
   * Adds the declarations of a class, and of all classes reachable from it, to those that are
   * hashed.
   */
  private void addClass(Class<?> type) {
    if (!visitedClasses.add(type)) {
      return;
    }
    declarations.add(type.getName());
    if (type.isArray()) {
      addClass(type.getComponentType());
    } else if (!type.isPrimitive() && !TypeIntrospection.isPlatformClass(type)) {
      try {
        for (Field field : type.getDeclaredFields()) {
          if (field.isEnumConstant()
              || (field.getModifiers() & (Modifier.STATIC | Modifier.TRANSIENT)) == 0) {
            declarations.add(field.toGenericString());
            addGenericType(field.getGenericType());
          }
        }
        Stream.ofNullable(type.getSuperclass()).forEach(this::addClass);
        TypeIntrospection.concreteClassesOf(type).forEach(this::addClass);
      } catch (LinkageError | TypeNotPresentException e) {
        // A class with its own serializer may have fields from an optional library.
        declarations.add("incomplete " + type.getName());
      }
    }
  }

  private void addGenericType(Type type) {
    if (type instanceof Class<?> plain) {
      addClass(plain);
    } else if (type instanceof ParameterizedType generic) {
      addGenericType(generic.getRawType());
      Stream.of(generic.getActualTypeArguments()).forEach(this::addGenericType);
    } else if (type instanceof WildcardType wildcard) {
      addGenericType(wildcard.getUpperBounds()[0]);
    }
  }
}
