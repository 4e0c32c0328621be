package io.tidemark.machines.internal;

import akka.actor.typed.ActorSystem;
import akka.serialization.SerializationExtension;
import io.tidemark.machines.internal.codec.AkkaSerializerBindings;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Gives a state machine type what it needs from its node for serialization: the application's class
 * loader, Akka's serializer bindings, and the other state machine types on the node, whose codecs
 * serialize the messages sent to them. This class is thread-safe.
 *
 * @param startedTypes the state machine types that have been initialized on this node, by name
 */
public record CodecContext(
    AkkaSerializerBindings bindings, Map<String, MachineTypeLogic<?>> startedTypes) {
  public CodecContext(AkkaSerializerBindings bindings) {
    this(bindings, new ConcurrentHashMap<>());
  }

  /** Creates a context without serializer bindings, in which all values are stored as JSON. */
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
