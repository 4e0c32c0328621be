package io.tidemark.machine;

import akka.annotation.ApiMayChange;
import io.tidemark.machine.internal.CodecContext;
import io.tidemark.machine.internal.MachineTypeLogic;

/**
 * A {@link MachineType} as the target of {@link Effect.Builder#send}. Its state decides which
 * commands it takes.
 *
 * @param <S> type of the state
 */
@ApiMayChange
public abstract sealed class ReceiverType<S> permits MachineType {
  ReceiverType() {}

  /** The name of the machine type. */
  public abstract String name();

  abstract MachineTypeLogic<S> logic(CodecContext codec);
}
