package io.tidemark.machines.internal;

import io.tidemark.machines.internal.core.model.MachineLogic;
import io.tidemark.machines.internal.core.model.Payload;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Extends {@link MachineLogic}, through which a replica runs an application's handlers, with the
 * serialization that clients need: writing requests, and reading replies and events. Every method
 * may throw, because it can run application code.
 *
 * @param <S> type of the state
 */
public interface MachineTypeLogic<S> extends MachineLogic<S> {

  /** Serializes a command or a query. */
  Payload encodeCall(Object message);

  /**
   * Deserializes the reply to a command or query, which is null if the handler replied with null.
   */
  @Nullable Object decodeReply(Object message, Payload reply);

  Object decodeEvent(Payload event);

  /** Returns the query classes that have a handler. */
  Set<Class<?>> queryClasses();
}
