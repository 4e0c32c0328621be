package io.tidemark.machines.internal.codec;

import io.tidemark.machines.internal.codec.schema.ContainerTypes;
import io.tidemark.machines.internal.codec.schema.ScalarFormat;
import io.tidemark.machines.internal.codec.schema.TypeIntrospection;
import io.tidemark.machines.internal.core.model.Payload;
import io.tidemark.machines.internal.core.model.UnreadablePayloadException;
import java.util.Collection;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Serializes the states of one state machine type for snapshots, and detects a snapshot from a
 * release that used another state class. This class is thread-safe.
 *
 * <p>Suppose that a release changes the state from a set to a map. An old snapshot would still
 * deserialize, and then cause a {@code ClassCastException} in a handler. The declared state type is
 * erased at runtime, so this class instead rejects a snapshot that is of another kind (map, set,
 * number and so on) than the type's initial state. A state that is declared as {@code Object} may
 * legitimately change its kind. The writer marks such a snapshot with "~" before the class name,
 * which turns the check off.
 */
public final class StateCodec {
  private static final String OTHER_KIND_PREFIX = "~";

  private final String owner;
  private final ValueCodec valueCodec;
  private final Class<?> emptyStateKind;

  public StateCodec(ValueCodec.Factory codecs, Object emptyState) {
    this.owner = codecs.owner;
    this.valueCodec = codecs.forStates(emptyState);
    this.emptyStateKind = kindOf(emptyState);
  }

  /**
   * Returns the kind of a state, which is a collection interface or a standard class. All of the
   * application's classes have the kind {@code Object}, because their stored names tell them apart.
   */
  private static Class<?> kindOf(Object state) {
    if (ContainerTypes.of(state) == null
        && !ScalarFormat.ALL.containsKey(TypeIntrospection.storedClassOf(state))) {
      return Object.class;
    }
    return Stream.<Class<?>>of(
            Map.class,
            Set.class,
            Collection.class,
            scala.collection.Map.class,
            scala.collection.Set.class,
            scala.collection.Iterable.class)
        .filter(it -> it.isInstance(state))
        .findFirst()
        .orElse(TypeIntrospection.storedClassOf(state));
  }

  /** Serializes a state, and marks it if it is of another kind than the initial state. */
  public Payload encode(Object state) {
    Payload unmarked = valueCodec.encode(state);
    return kindOf(state) == emptyStateKind
        ? unmarked
        : new Payload(OTHER_KIND_PREFIX + unmarked.type(), unmarked.bytes());
  }

  /**
   * Deserializes a state, and throws if it is unmarked but of another kind than the initial state.
   */
  public Object decode(Payload stored) {
    if (stored.type().startsWith(OTHER_KIND_PREFIX)) {
      return valueCodec.decodeNonNull(
          new Payload(stored.type().substring(OTHER_KIND_PREFIX.length()), stored.bytes()));
    }
    Object state = valueCodec.decodeNonNull(stored);
    if (kindOf(state) != emptyStateKind) {
      throw new UnreadablePayloadException(
          "%1$s cannot read a state of the former class %2$.100s; run the release that wrote it, or make the state a record, and declare SchemaChange.renameClass(\"%2$.100s\", ...) and convert for it"
              .formatted(owner, stored.type().replaceFirst("[@#].*", "")));
    }
    return state;
  }
}
