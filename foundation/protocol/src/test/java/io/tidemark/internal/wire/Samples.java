package io.tidemark.internal.wire;

import akka.actor.typed.ActorRef;
import io.tidemark.internal.protocol.MayBeNull;
import io.tidemark.internal.protocol.group.GroupRequest;
import io.tidemark.internal.protocol.replica.ProduceRequest;
import io.tidemark.internal.version.SinceFeatureLevel;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.RecordComponent;
import java.lang.reflect.Type;
import java.nio.ByteBuffer;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Makes one record of each kind, with something in all of its components; one for each kind of what
 * is in it.
 */
final class Samples {
  private static final Map<String, Object> NEVER_SENT =
      Map.of(
          "zeroCopy",
          false,
          "untilRecord",
          false,
          "checked",
          false,
          "regions",
          List.of(),
          "latencyProbe",
          false,
          "expectedOffset",
          ProduceRequest.ANY_OFFSET);

  private final ActorRef<?> ref;
  private boolean omitsLaterLists;

  Samples(ActorRef<?> ref) {
    this.ref = ref;
  }

  /** A record's own kind, or all those of a sealed interface. */
  Stream<Object> all(Class<?> type) {
    if (type == GroupRequest.WithPrincipal.class) {
      // It is never sent.
      return Stream.empty();
    } else if (type.isSealed()) {
      // The order in the class file depends on the order in which the compiler got the sources.
      return Stream.of(type.getPermittedSubclasses())
          .sorted(Comparator.comparing(Class::getName))
          .flatMap(this::all);
    }
    return type.isRecord()
        ? IntStream.range(0, kindsIn(type)).mapToObj(kind -> record(type, kind))
        : Stream.empty();
  }

  /** {@link ByteBuffer} is sealed, too, since Java 19. */
  private static boolean hasKinds(Class<?> type) {
    return type.isSealed() && type != ByteBuffer.class;
  }

  private int kindsIn(Class<?> record) {
    return Stream.of(record.getRecordComponents())
        .filter(component -> hasKinds(component.getType()))
        .mapToInt(component -> (int) all(component.getType()).count())
        .max()
        .orElse(1);
  }

  /** Leaves the lists and nullable fields empty that a feature level after the first has added. */
  Samples withoutLaterLists() {
    omitsLaterLists = true;
    return this;
  }

  private boolean isLeftEmpty(RecordComponent component) {
    return omitsLaterLists
        && (component.getType() == List.class || component.isAnnotationPresent(MayBeNull.class))
        && component.isAnnotationPresent(SinceFeatureLevel.class);
  }

  private static Object emptyValueOf(Class<?> type) {
    return type == List.class ? List.of() : null;
  }

  private Object record(Class<?> type, int kind) {
    RecordComponent[] components = type.getRecordComponents();
    Class<?>[] types = new Class<?>[components.length];
    Object[] values = new Object[components.length];
    for (int i = 0; i < components.length; i++) {
      types[i] = components[i].getType();
      values[i] =
          isLeftEmpty(components[i])
              ? emptyValueOf(types[i])
              : NEVER_SENT.containsKey(components[i].getName())
                  ? NEVER_SENT.get(components[i].getName())
                  : hasKinds(types[i])
                      ? all(types[i]).skip(kind).findFirst().orElseThrow()
                      : value(components[i].getGenericType(), i + 1);
    }
    try {
      var constructor = type.getDeclaredConstructor(types);
      constructor.setAccessible(true);
      return constructor.newInstance(values);
    } catch (ReflectiveOperationException e) {
      throw new IllegalStateException("no sample of " + type, e);
    }
  }

  private Object value(Type generic, int number) {
    Class<?> type =
        (Class<?>) (generic instanceof ParameterizedType of ? of.getRawType() : generic);
    if (type == int.class || type == Integer.class) {
      return number;
    } else if (type == long.class || type == Long.class) {
      return (long) number;
    } else if (type == short.class) {
      return (short) number;
    } else if (type == boolean.class) {
      return true;
    } else if (type == String.class) {
      return "s" + number;
    } else if (type == UUID.class) {
      return new UUID(number, number);
    } else if (type == ByteBuffer.class) {
      return ByteBuffer.wrap(new byte[] {(byte) number});
    } else if (type == byte[].class) {
      return new byte[] {(byte) number};
    } else if (type == ActorRef.class) {
      return ref;
    } else if (type.isEnum()) {
      return type.getEnumConstants()[1];
    } else if (type == List.class) {
      return List.of(value(argument(generic, 0), number));
    } else if (type == Optional.class) {
      return Optional.of(value(argument(generic, 0), number));
    } else if (type == Map.class) {
      return Map.of(value(argument(generic, 0), number), value(argument(generic, 1), number));
    }
    return all(type).findFirst().orElseThrow(() -> new IllegalStateException("no " + type));
  }

  private static Type argument(Type generic, int index) {
    return ((ParameterizedType) generic).getActualTypeArguments()[index];
  }
}
