package io.tidemark.serialization.internal;

import com.fasterxml.jackson.databind.JavaType;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.type.TypeFactory;
import java.util.List;
import java.util.Optional;
import java.util.ServiceLoader;

/**
 * Adds support for Scala's types to JSON serialization, without making this module depend on
 * Jackson's Scala module. The module {@code scaladsl} provides the implementation through {@link
 * ServiceLoader}.
 */
public interface ScalaSupport {
  /** The implementation, or empty if {@code scaladsl} is not on the class path. */
  Optional<ScalaSupport> FOUND =
      ServiceLoader.load(ScalaSupport.class, ScalaSupport.class.getClassLoader()).findFirst();

  /** Registers the support for Scala's types with a mapper. */
  void addTo(ObjectMapper mapper);

  /**
   * Returns the type argument with which a class implements a generic interface, or the erased type
   * if Scala knows no better one.
   *
   * @param erased the type in the class file, which has {@code Object} for each of Scala's
   *     primitive types
   */
  JavaType argumentOf(Class<?> type, Class<?> generic, JavaType erased, TypeFactory types);

  /** Returns the declared type of a field, or the erased type if Scala knows no better one. */
  JavaType typeOfField(Class<?> owner, String name, JavaType erased, TypeFactory types);

  /**
   * Returns the concrete classes of a sealed Scala type, or only the class itself if it is not
   * sealed.
   */
  List<Class<?>> casesOf(Class<?> type);
}
