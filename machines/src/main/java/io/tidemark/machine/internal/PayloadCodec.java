package io.tidemark.machine.internal;

import akka.actor.typed.ActorSystem;
import akka.serialization.SerializationExtension;
import io.tidemark.machine.codec.AkkaBindings;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Where the codecs of a type find the application's classes, serializers and other types.
 * Thread-safe.
 *
 * @param started the types of this node, by name
 */
public record PayloadCodec(AkkaBindings bindings, Map<String, TypeLogic<?>> started) {
  public PayloadCodec(AkkaBindings bindings) {
    this(bindings, new ConcurrentHashMap<>());
  }

  /** Uses only JSON. */
  public PayloadCodec(ClassLoader loader) {
    this(new AkkaBindings(null, loader));
  }

  public PayloadCodec(ActorSystem<?> system) {
    this(
        new AkkaBindings(
            SerializationExtension.get(system.classicSystem()),
            system.dynamicAccess().classLoader()));
  }
}
