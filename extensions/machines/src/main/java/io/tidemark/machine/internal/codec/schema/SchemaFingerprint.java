package io.tidemark.machine.internal.codec.schema;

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
  private final Set<Class<?>> seen = new HashSet<>();

  /** Sorted, because the order of handlers and of reflection differs between JVMs. */
  private final Set<String> declarations = new TreeSet<>();

  private SchemaFingerprint() {}

  /** Returns the hash of a state machine type's event classes, state class and schema changes. */
  public static UUID of(Collection<Class<?>> events, Class<?> state, SchemaHistory changes) {
    SchemaFingerprint all = new SchemaFingerprint();
    for (Class<?> event : events) {
      all.declarations.add("event " + event.getName());
      all.add(event);
    }
    TypeIntrospection.familyOf(state).forEach(all::add);
    for (SchemaChangeStep change : changes.all()) {
      all.declarations.add(
          change.version()
              + change.getClass().getSimpleName()
              + change.type().getName()
              + all.detailsOf(change));
    }
    return UUID.nameUUIDFromBytes(all.declarations.toString().getBytes(StandardCharsets.UTF_8));
  }

  /** Returns the strings in a schema change, such as field names, and adds the classes that it mentions to the hashed declarations. */
  private String detailsOf(SchemaChangeStep change) {
    StringBuilder names = new StringBuilder();
    for (Field field : TypeIntrospection.fieldsOf(change.getClass())) {
      field.setAccessible(true);
      Object value = TypeIntrospection.get(field, change);
      if (value instanceof Class<?> type) {
        add(type);
      } else if (value instanceof String name) {
        names.append(' ').append(name);
      }
    }
    return names.toString();
  }

  /** Adds the declarations of a class, and of all classes reachable from it, to those that are hashed. */
  private void add(Class<?> type) {
    if (!seen.add(type)) {
      return;
    }
    declarations.add(type.getName());
    if (type.isArray()) {
      add(type.getComponentType());
    } else if (!type.isPrimitive() && !TypeIntrospection.isOfLibrary(type)) {
      try {
        for (Field field : type.getDeclaredFields()) {
          if (field.isEnumConstant()
              || (field.getModifiers() & (Modifier.STATIC | Modifier.TRANSIENT)) == 0) {
            declarations.add(field.toGenericString());
            addWithArguments(field.getGenericType());
          }
        }
        Stream.ofNullable(type.getSuperclass()).forEach(this::add);
        TypeIntrospection.casesOf(type).forEach(this::add);
      } catch (LinkageError | TypeNotPresentException e) {
        // A class with its own serializer may have fields from an optional library.
        declarations.add("incomplete " + type.getName());
      }
    }
  }

  private void addWithArguments(Type type) {
    if (type instanceof Class<?> plain) {
      add(plain);
    } else if (type instanceof ParameterizedType generic) {
      addWithArguments(generic.getRawType());
      Stream.of(generic.getActualTypeArguments()).forEach(this::addWithArguments);
    } else if (type instanceof WildcardType wildcard) {
      addWithArguments(wildcard.getUpperBounds()[0]);
    }
  }
}
