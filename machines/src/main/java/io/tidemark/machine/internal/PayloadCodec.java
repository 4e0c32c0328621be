package io.tidemark.machine.internal;

import akka.Done;
import akka.actor.typed.ActorSystem;
import akka.serialization.DisabledJavaSerializer;
import akka.serialization.JavaSerializer;
import akka.serialization.Serialization;
import akka.serialization.SerializationExtension;
import akka.serialization.Serializer;
import akka.serialization.Serializers;
import com.fasterxml.jackson.databind.JavaType;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.ObjectReader;
import com.fasterxml.jackson.databind.ObjectWriter;
import io.tidemark.machine.core.Payload;
import io.tidemark.protocol.Parts;
import io.tidemark.serialization.internal.JsonMappers;
import io.tidemark.serialization.internal.ScalaSupport;
import java.io.IOException;
import java.io.NotSerializableException;
import java.nio.ByteBuffer;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import scala.jdk.javaapi.CollectionConverters;

/**
 * Serializes the messages and states of machines: with Akka's serializer for a class that has a
 * binding, and otherwise as JSON. Thread-safe.
 *
 * <p>A payload's type is a name. For one of Akka's serializers, '#', its ID, ':' and the manifest
 * follow.
 */
public class PayloadCodec {
  private static final ObjectMapper JSON = PersistentCollections.addTo(JsonMappers.create());
  private static final ObjectWriter WRITER = JSON.writer();
  private static final Payload NULL = new Payload("-", Parts.NONE);

  /** The usual reply, which JSON cannot express. No class has this name. */
  private static final Payload DONE = new Payload("+", Parts.NONE);

  private static final ClassValue<Boolean> POLYMORPHIC =
      new ClassValue<>() {
        @Override
        protected Boolean computeValue(Class<?> type) {
          return JsonMappers.isPolymorphic(type, JSON);
        }
      };

  /** Null without an actor system. */
  private final Serialization akka;

  private final ClassLoader loader;
  private final Map<Class<?>, Optional<Serializer>> bindings = new ConcurrentHashMap<>();
  private final Map<JavaType, ObjectReader> readers = new ConcurrentHashMap<>();

  /** Uses only JSON. */
  public PayloadCodec(ClassLoader loader) {
    this.akka = null;
    this.loader = loader;
  }

  public PayloadCodec(ActorSystem<?> system) {
    this.akka = SerializationExtension.get(system.classicSystem());
    this.loader = system.dynamicAccess().classLoader();
  }

  public static JavaType typeOf(Class<?> type) {
    return JSON.constructType(type);
  }

  /** The type of the reply of a command or a query: its second type argument. */
  public static JavaType argumentOf(Class<?> type, Class<?> generic) {
    JavaType erased = typeOf(type).findSuperType(generic).containedTypeOrUnknown(1);
    return ScalaSupport.FOUND
        .map(scala -> scala.argumentOf(type, generic, erased, JSON.getTypeFactory()))
        .orElse(erased);
  }

  /** The name that {@link #encode} was given. */
  public static String nameOf(Payload payload) {
    int end = payload.type().indexOf('#');
    return end < 0 ? payload.type() : payload.type().substring(0, end);
  }

  public Payload encode(String name, Object value) {
    Serializer bound = bindingOf(value.getClass());
    if (bound != null) {
      String manifest = Serializers.manifestFor(bound, value);
      return new Payload(
          name + '#' + bound.identifier() + ':' + manifest,
          ByteBuffer.wrap(akka.serialize(value).get()));
    }
    return encodeJson(name, value, WRITER);
  }

  private static Payload encodeJson(String name, Object value, ObjectWriter writer) {
    try {
      return new Payload(name, ByteBuffer.wrap(writer.writeValueAsBytes(value)));
    } catch (IOException e) {
      throw failure("write", value.getClass(), e);
    }
  }

  /**
   * @param isTrusted false for a client's bytes, which must not choose the serializer
   */
  public Object decode(Payload payload, JavaType type, boolean isTrusted) {
    byte[] bytes = new byte[payload.bytes().remaining()];
    payload.bytes().get(payload.bytes().position(), bytes);
    int mark = payload.type().indexOf('#');
    try {
      return mark < 0
          ? readers.computeIfAbsent(type, JSON::readerFor).readValue(bytes)
          : decodeBound(payload.type().substring(mark + 1), bytes, type.getRawClass(), isTrusted);
    } catch (IOException e) {
      throw failure("read", type.getRawClass(), e);
    }
  }

  private Object decodeBound(String how, byte[] bytes, Class<?> type, boolean isTrusted) {
    int colon = how.indexOf(':');
    int id = Integer.parseInt(how.substring(0, colon));
    Serializer bound = bindingOf(type);
    if (akka == null || !isTrusted && (bound == null || bound.identifier() != id)) {
      throw new IllegalArgumentException(
          "%s was written by Akka's serializer %d; give it the same binding on all nodes"
              .formatted(type.getName(), id));
    }
    return akka.deserialize(bytes, id, how.substring(colon + 1)).get();
  }

  /**
   * Serializes a reply or a state, which may be null. It gets the name of its class, unless the
   * declared type says more.
   */
  public Payload encodeValue(Object value, JavaType declared) {
    if (value == null) {
      return NULL;
    }
    if (value instanceof Done) {
      return DONE;
    }
    Class<?> type = value instanceof Enum<?> it ? it.getDeclaringClass() : value.getClass();
    boolean isDeclared =
        type == declared.getRawClass()
            || declared.getRawClass().isInstance(value)
                && (declared.isContainerType() || declared.isReferenceType());
    if (isDeclared) {
      boolean needsType =
          declared.getContentType() != null && bindingOf(type) == null && namesSubtypes(declared);
      return needsType ? encodeJson("", value, JSON.writerFor(declared)) : encode("", value);
    }
    return encode(PersistentCollections.publicTypeOf(type).getName(), value);
  }

  /**
   * Whether the elements of a collection carry the names of their classes. Jackson writes these
   * only if it knows the declared type. For other elements, it would then omit a subclass's fields.
   */
  private static boolean namesSubtypes(JavaType type) {
    return type.getContentType() != null
        ? namesSubtypes(type.getContentType())
        : POLYMORPHIC.get(type.getRawClass());
  }

  /** Reads the result of {@link #encodeValue}, from a node of the cluster. */
  public Object decodeValue(Payload payload, JavaType declared) {
    String name = nameOf(payload);
    if (name.equals(NULL.type())) {
      return null;
    }
    if (name.equals(DONE.type())) {
      return Done.done();
    }
    if (name.isEmpty() || !name.equals(payload.type())) {
      return decode(payload, declared, true);
    }
    try {
      Class<?> type = Class.forName(name, false, loader);
      boolean isSubtype = declared.hasGenericTypes() && declared.isTypeOrSuperTypeOf(type);
      return decode(
          payload,
          isSubtype ? JSON.getTypeFactory().constructSpecializedType(declared, type) : typeOf(type),
          true);
    } catch (ClassNotFoundException e) {
      throw new IllegalArgumentException("this node has no class " + name, e);
    }
  }

  /** Returns null for JSON. Akka binds some of Java's own classes, but JSON is easier to read. */
  private Serializer bindingOf(Class<?> type) {
    return akka == null ? null : bindings.computeIfAbsent(type, this::findBinding).orElse(null);
  }

  /** Akka warns when it finds only Java's serialization, as for each case class of Scala. */
  private boolean hasOwnBinding(Class<?> type) {
    return CollectionConverters.asJava(akka.bindings()).stream()
        .anyMatch(it -> it._1().isAssignableFrom(type) && !isJavas(it._2()));
  }

  private static boolean isJavas(Serializer serializer) {
    return serializer instanceof JavaSerializer || serializer instanceof DisabledJavaSerializer;
  }

  private Optional<Serializer> findBinding(Class<?> type) {
    try {
      return type.getName().startsWith("java.") || !hasOwnBinding(type)
          ? Optional.empty()
          : Optional.of(akka.serializerFor(type)).filter(it -> !isJavas(it));
    } catch (NotSerializableException e) {
      return Optional.empty();
    }
  }

  private static IllegalArgumentException failure(String verb, Class<?> type, IOException e) {
    return new IllegalArgumentException(
        "cannot %s %s as JSON; make it a record of plain values, or bind it to one of Akka's serializers: %s"
            .formatted(verb, type.getName(), e.getMessage()),
        e);
  }
}
