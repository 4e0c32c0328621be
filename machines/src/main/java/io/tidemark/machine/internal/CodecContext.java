package io.tidemark.machine.internal;

import akka.actor.typed.ActorSystem;
import akka.serialization.SerializationExtension;
import io.tidemark.machine.internal.codec.AkkaSerializerBindings;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Where the codecs of a type find the application's classes, serializers and other types.
 * Thread-safe.
 *
 * @param started the types of this node, by name
 */
public record CodecContext(
    AkkaSerializerBindings bindings, Map<String, MachineTypeLogic<?>> started) {
  public CodecContext(AkkaSerializerBindings bindings) {
    this(bindings, new ConcurrentHashMap<>());
  }

  /** Uses only JSON. */
  public CodecContext(ClassLoader loader) {
    this(new AkkaSerializerBindings(null, loader));
  }

  public CodecContext(ActorSystem<?> system) {
    this(
        new AkkaSerializerBindings(
            SerializationExtension.get(system.classicSystem()),
            system.dynamicAccess().classLoader()));
  }
}
