package io.tidemark.machine.internal;

/**
 * Lets other Tidemark modules, such as the test kit, run the handlers of a {@code MachineType}
 * without making them public API. {@code MachineType} registers an accessor here when its class is
 * initialized. The parameters are {@code Object}s to avoid a package cycle.
 */
public final class MachineTypeAccess {
  /** The implementation of {@link #logicOf(Object, Object, CodecContext)}. */
  public interface Reader {
    MachineTypeLogic<?> apply(Object type, Object calls, CodecContext codec);
  }

  private static volatile Reader reader;

  private MachineTypeAccess() {}

  /** {@code MachineType} calls it when its class is loaded. */
  public static void setReader(Reader ofTypes) {
    reader = ofTypes;
  }

  /** Returns the logic without functions for external calls, which therefore cannot run. */
  public static <S> MachineTypeLogic<S> logicOf(Object type, CodecContext codec) {
    return logicOf(type, null, codec);
  }

  /**
   * Returns the type's logic, and registers it in {@link CodecContext#started}.
   *
   * @param type a {@code MachineType} with states of type S
   * @param calls its {@code ExternalCalls}, or null
   * @param <S> type of the state
   */
  @SuppressWarnings("unchecked")
  public static <S> MachineTypeLogic<S> logicOf(Object type, Object calls, CodecContext codec) {
    return (MachineTypeLogic<S>) reader.apply(type, calls, codec);
  }
}
