package io.tidemark.internal.wire;

import com.typesafe.config.Config;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Maps the classes of {@link ControlMessage}s, the small CBOR messages between nodes, to the fixed
 * names that serve as their serializer manifests, and back. A class can thus be renamed without
 * changing the protocol, and a manifest can only select a registered class. This class is
 * immutable.
 */
final class ControlMessageRegistry {
  private static final String SETTING = "tidemark.control-messages";

  private final Map<String, Class<?>> typesByName = new HashMap<>();
  private final Map<Class<?>, String> namesByType = new HashMap<>();

  /**
   * Registers the control messages that are nested in the given classes.
   *
   * @param owners the classes in which control messages are nested
   * @throws IllegalArgumentException when a message has no name, or two have the same one
   */
  ControlMessageRegistry(List<Class<?>> owners) {
    for (Class<?> owner : owners) {
      for (Class<?> nested : owner.getDeclaredClasses()) {
        if (ControlMessage.class.isAssignableFrom(nested) && !nested.isInterface()) {
          register(nested);
        }
      }
    }
  }

  /**
   * Creates the registry for the messages of all modules, which {@code tidemark.control-messages}
   * lists.
   */
  static ControlMessageRegistry of(Config config, ClassLoader loader) {
    List<Class<?>> owners = new ArrayList<>();
    for (Object owner : config.getObject(SETTING).unwrapped().values()) {
      try {
        owners.add(Class.forName(owner.toString(), false, loader));
      } catch (ClassNotFoundException e) {
        throw new IllegalArgumentException(
            "%s lists %s, which is not on the class path".formatted(SETTING, owner), e);
      }
    }
    return new ControlMessageRegistry(owners);
  }

  private void register(Class<?> type) {
    ControlMessage.Name name = type.getAnnotation(ControlMessage.Name.class);
    if (name == null) {
      throw new IllegalArgumentException(type.getName() + " needs a @ControlMessage.Name");
    }
    Class<?> other = typesByName.put(name.value(), type);
    if (other != null && other != type) {
      throw new IllegalArgumentException(
          "%s and %s are both named '%s'; rename the new one"
              .formatted(other.getName(), type.getName(), name.value()));
    }
    namesByType.put(type, name.value());
  }

  String nameOf(Class<?> type) {
    String name = namesByType.get(type);
    if (name == null) {
      throw new IllegalArgumentException(
          "%s has no name on the wire; nest it in a class that %s lists"
              .formatted(type.getName(), SETTING));
    }
    return name;
  }

  /** Returns the message class with this name on the wire, or null if there is none. */
  @Nullable Class<?> typeOf(String name) {
    return typesByName.get(name);
  }
}
