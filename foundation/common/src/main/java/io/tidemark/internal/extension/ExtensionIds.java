package io.tidemark.internal.extension;

import akka.actor.AbstractExtensionId;
import akka.actor.ExtendedActorSystem;
import akka.actor.typed.ActorSystem;
import akka.actor.typed.Extension;
import akka.actor.typed.ExtensionId;
import java.util.function.Function;

/**
 * Creates the ID of an Akka extension from a factory function, so that an extension needs no class
 * for its ID. Akka calls the factory at most once in each actor system.
 *
 * <p>Akka compares IDs by identity. Keep each ID in a static final field, because a second ID would
 * create a second instance of the extension.
 */
public final class ExtensionIds {
  private ExtensionIds() {}

  /** Returns a new ID for an extension of the typed actor system. */
  public static <T extends Extension> ExtensionId<T> typed(Function<ActorSystem<?>, T> factory) {
    return new ExtensionId<>() {
      @Override
      public T createExtension(ActorSystem<?> system) {
        return factory.apply(system);
      }
    };
  }

  /** Returns a new ID for an extension of the classic actor system. */
  public static <T extends akka.actor.Extension> AbstractExtensionId<T> classic(
      Function<ExtendedActorSystem, T> factory) {
    return new AbstractExtensionId<>() {
      @Override
      public T createExtension(ExtendedActorSystem system) {
        return factory.apply(system);
      }
    };
  }
}
