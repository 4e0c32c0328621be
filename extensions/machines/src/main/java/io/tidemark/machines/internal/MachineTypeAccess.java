package io.tidemark.machines.internal;

import static java.util.Objects.requireNonNull;

import org.jspecify.annotations.Nullable;

/**
 * Lets other Tidemark modules, such as the test kit, run the handlers of a {@code MachineType}
 * without making them public API. {@code MachineType} registers an accessor here when its class is
 * initialized. The parameters are {@code Object}s to avoid a package cycle.
 */
public final class MachineTypeAccess {
  /** The implementation of {@link #logicOf(Object, Object, CodecContext)}. */
  public interface Accessor {
    MachineTypeLogic<?> apply(Object type, @Nullable Object calls, CodecContext codecContext);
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
   * Returns the handlers and codecs of a {@code MachineType}, without functions for its external
   * calls, which therefore cannot run.
   */
  public static <S> MachineTypeLogic<S> logicOf(Object type, CodecContext codecContext) {
    return logicOf(type, null, codecContext);
  }

  /**
   * Returns the handlers and codecs of a type, and registers them in {@link
   * CodecContext#startedTypes}.
   *
   * @param type a {@code MachineType} with states of type S
   * @param calls its {@code ExternalCalls}, or null
   * @param <S> type of the state
   */
  @SuppressWarnings("unchecked")
  public static <S> MachineTypeLogic<S> logicOf(
      Object type, @Nullable Object calls, CodecContext codecContext) {
    return (MachineTypeLogic<S>)
        requireNonNull(accessor, "MachineType registers its accessor before any instance exists")
            .apply(type, calls, codecContext);
  }
}
