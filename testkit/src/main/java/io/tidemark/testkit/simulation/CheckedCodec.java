package io.tidemark.testkit.simulation;

import akka.actor.typed.ActorSystem;
import com.fasterxml.jackson.databind.JavaType;
import io.tidemark.machine.core.Payload;
import io.tidemark.machine.internal.PayloadCodec;
import java.util.HashMap;
import java.util.Map;

/** Reads back all that it serializes, and throws if that differs. */
final class CheckedCodec extends PayloadCodec {
  /** The commands and events of the current run. */
  private final Map<Payload, String> names = new HashMap<>();

  private boolean isInValue;

  CheckedCodec(ClassLoader loader) {
    super(loader);
  }

  CheckedCodec(ActorSystem<?> system) {
    super(system);
  }

  void beginRun() {
    names.clear();
  }

  String nameOf(Payload payload, String otherwise) {
    return names.getOrDefault(payload, otherwise);
  }

  @Override
  public Payload encode(String name, Object value) {
    Payload payload = super.encode(name, value);
    if (!isInValue) {
      Class<?> type = value instanceof Enum<?> it ? it.getDeclaringClass() : value.getClass();
      requireSame(value, decode(payload, typeOf(type), true));
      names.put(payload, Contents.of(value));
    }
    return payload;
  }

  /** Only its declared type can say how to read a reply such as a list. */
  @Override
  public Payload encodeValue(Object value, JavaType declared) {
    isInValue = true;
    try {
      Payload payload = super.encodeValue(value, declared);
      requireSame(value, decodeValue(payload, declared));
      return payload;
    } finally {
      isInValue = false;
    }
  }

  /** It does not use {@code equals}, which may ignore the lost field. */
  private static void requireSame(Object value, Object read) {
    String written = Contents.of(value);
    if (!written.equals(Contents.of(read))) {
      throw new IllegalArgumentException(
          "The serializer changes %s.%nWritten: %s%nRead:    %s"
              .formatted(value.getClass().getSimpleName(), written, Contents.of(read)));
    }
  }
}
