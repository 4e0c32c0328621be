package io.tidemark.machines.internal;

import static java.util.Objects.requireNonNull;

import io.tidemark.machines.internal.codec.AkkaSerializerBindings;
import org.jspecify.annotations.Nullable;

/**
 * Lets other Tidemark modules, such as the test kit, run the handlers of a {@code MachineType}
 * without making them public API. {@code MachineType} registers an accessor here when its class is
 * initialized. The parameters are {@code Object}s to avoid a package cycle.
 */
public final class MachineTypeAccess {
  /** The implementation of {@link #logicOf}. */
  public interface Accessor {
    MachineTypeLogic<?> apply(Object type, AkkaSerializerBindings bindings);
  }

  private static volatile @Nullable Accessor accessor;

  private MachineTypeAccess() {}

  /**
   * Registers the accessor. {@code MachineType} calls this method when its class is initialized.
   */
  public static void setAccessor(Accessor typeAccessor) {
    accessor = typeAccessor;
  }

  /**
   * Returns the handlers and codecs of a type.
   *
   * @param type a {@code MachineType} with states of type S
   * @param <S> type of the state
   */
  @SuppressWarnings("unchecked")
  public static <S> MachineTypeLogic<S> logicOf(Object type, AkkaSerializerBindings bindings) {
    return (MachineTypeLogic<S>)
        requireNonNull(accessor, "MachineType registers its accessor before any instance exists")
            .apply(type, bindings);
  }
}
