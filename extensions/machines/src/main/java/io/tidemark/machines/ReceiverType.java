package io.tidemark.machines;

import akka.annotation.ApiMayChange;
import io.tidemark.machines.internal.CodecContext;
import io.tidemark.machines.internal.MachineTypeLogic;

/**
 * A {@link MachineType} in its role as the target of {@link Effect.Builder#send}. The state type
 * determines which commands the target accepts.
 *
 * @param <S> the type of the state
 */
@ApiMayChange
public abstract sealed class ReceiverType<S> permits MachineType {
  ReceiverType() {}

  /** Returns the name of the state machine type. */
  public abstract String name();

  /** Creates this type's handlers and codecs, with which a sender serializes its messages. */
  abstract MachineTypeLogic<S> createLogic(CodecContext codecContext);
}
