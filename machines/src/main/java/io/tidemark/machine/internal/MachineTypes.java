package io.tidemark.machine.internal;

import java.util.function.BiFunction;

/** Gives Tidemark's own modules the handlers of a {@code MachineType}, which its API hides. */
public final class MachineTypes {
  private static volatile BiFunction<Object, PayloadCodec, TypeLogic<?>> reader;

  private MachineTypes() {}

  /** {@code MachineType} calls it when its class is loaded. */
  public static void setReader(BiFunction<Object, PayloadCodec, TypeLogic<?>> ofTypes) {
    reader = ofTypes;
  }

  /**
   * @param type a {@code MachineType} with states of type S
   * @param <S> type of the state
   */
  @SuppressWarnings("unchecked")
  public static <S> TypeLogic<S> logicOf(Object type, PayloadCodec codec) {
    return (TypeLogic<S>) reader.apply(type, codec);
  }
}
