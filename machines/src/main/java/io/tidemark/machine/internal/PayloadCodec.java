package io.tidemark.machine.internal;

import akka.actor.typed.ActorSystem;
import akka.serialization.SerializationExtension;
import io.tidemark.machine.codec.AkkaBindings;

/** Where the codecs of a type find the application's classes and serializers. Thread-safe. */
public record PayloadCodec(AkkaBindings bindings) {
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
