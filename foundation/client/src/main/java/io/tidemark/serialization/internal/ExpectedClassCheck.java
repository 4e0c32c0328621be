package io.tidemark.serialization.internal;

import akka.actor.typed.ActorSystem;
import akka.serialization.Serialization;
import akka.serialization.SerializationExtension;
import io.tidemark.internal.text.RejectedValueException;
import java.io.NotSerializableException;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import scala.jdk.javaapi.CollectionConverters;

/**
 * Checks that a record's Akka serializer ID and manifest belong to the class that the consumer
 * expects, before the record is deserialized. Otherwise anyone who can write to the topic could
 * make consumers instantiate an arbitrary class. This class is thread-safe.
 */
public final class ExpectedClassCheck {
  private static final int MAX_MANIFEST_LENGTH = 500;
  private static final int MAX_CACHED_LABELS = 1_000;

  private record Label(int serializerId, String manifest) {}

  private final Serialization serialization;
  private final ClassLoader loader;
  private final Class<?> expectedType;
  private final Set<Label> accepted = ConcurrentHashMap.newKeySet();

  public ExpectedClassCheck(ActorSystem<?> system, Class<?> expectedType) {
    this.serialization = SerializationExtension.get(system.classicSystem());
    this.loader = system.dynamicAccess().classLoader();
    this.expectedType = expectedType;
  }

  /**
   * Verifies a record's serializer ID and manifest, and caches the pairs that pass.
   *
   * @throws RejectedValueException unless the serializer and the manifest belong to the expected
   *     class or a subclass
   */
  void check(int serializerId, String manifest) {
    Label label = new Label(serializerId, manifest);
    if (accepted.contains(label)) {
      return;
    }
    if (manifest.length() > MAX_MANIFEST_LENGTH
        || manifest.contains("[L")
        || !matchesExpectedType(label)) {
      throw new RejectedValueException(
          "the serializer %s with the record's manifest is not for a %s; if it should be, bind that class in akka.actor.serialization-bindings"
              .formatted(serializerId, expectedType.getName()));
    }
    if (accepted.size() < MAX_CACHED_LABELS) {
      accepted.add(label);
    }
  }

  /**
   * Returns whether every class that the manifest names is the expected class or a subclass, and
   * the serializer is bound to such a class.
   */
  private boolean matchesExpectedType(Label label) {
    List<Class<?>> manifestClasses =
        Stream.of(label.manifest().split("[^\\p{javaJavaIdentifierPart}.]+"))
            .flatMap(this::load)
            .toList();
    Stream<Class<?>> boundClasses =
        CollectionConverters.asJava(serialization.bindings()).stream().map(it -> it._1());
    return manifestClasses.stream().allMatch(expectedType::isAssignableFrom)
        && Stream.concat(
                Stream.concat(manifestClasses.stream(), boundClasses), Stream.of(expectedType))
            .anyMatch(
                it ->
                    expectedType.isAssignableFrom(it)
                        && isBoundToSerializer(it, label.serializerId()));
  }

  /**
   * Loads a class, if it exists, without initializing it. The class file is looked up first,
   * because a class loader keeps a lock object for every name that it is asked for, so made-up
   * names would leak memory.
   */
  private Stream<Class<?>> load(String name) {
    try {
      return loader.getResource(name.replace('.', '/') + ".class") == null
          ? Stream.empty()
          : Stream.of(Class.forName(name, false, loader));
    } catch (ClassNotFoundException | LinkageError e) {
      throw new IllegalArgumentException("cannot load the manifest's class " + name, e);
    }
  }

  private boolean isBoundToSerializer(Class<?> candidate, int serializerId) {
    try {
      return serialization.serializerFor(candidate).identifier() == serializerId;
    } catch (NotSerializableException e) {
      return false;
    }
  }
}
