package io.tidemark.machine.internal;

/** Gives Tidemark's own modules the handlers of a {@code MachineType}, which its API hides. */
public final class MachineTypeAccess {
  /** As {@link #logicOf(Object, Object, CodecContext)}. */
  public interface Reader {
    MachineTypeLogic<?> apply(Object type, Object calls, CodecContext codec);
  }

  private static volatile Reader reader;

  private MachineTypeAccess() {}

  /** {@code MachineType} calls it when its class is loaded. */
  public static void setReader(Reader ofTypes) {
    reader = ofTypes;
  }

  /** For a type whose calls never run. */
  public static <S> MachineTypeLogic<S> logicOf(Object type, CodecContext codec) {
    return logicOf(type, null, codec);
  }

  /**
   * Also adds the type to the codec's started ones.
   *
   * @param type a {@code MachineType} with states of type S
   * @param calls its {@code Calls}
   * @param <S> type of the state
   */
  @SuppressWarnings("unchecked")
  public static <S> MachineTypeLogic<S> logicOf(Object type, Object calls, CodecContext codec) {
    return (MachineTypeLogic<S>) reader.apply(type, calls, codec);
  }
}
