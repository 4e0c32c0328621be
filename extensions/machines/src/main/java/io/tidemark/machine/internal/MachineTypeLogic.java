package io.tidemark.machine.internal;

import io.tidemark.machine.internal.core.model.MachineLogic;
import io.tidemark.machine.internal.core.model.Payload;
import java.util.Set;

/**
 * Extends {@link MachineLogic}, through which a replica runs an application's handlers, with the
 * serialization that clients need: writing requests, and reading replies and events. Every method
 * may throw, because it can run application code.
 *
 * @param <S> type of the state
 */
public interface MachineTypeLogic<S> extends MachineLogic<S> {
  /**
   * A result, as {@link #decodeCall} returns it. The reply of a failed request is a {@code
   * StoredFailure}.
   */
  record RequestWithReply(Object request, Object reply) {}

  /** Deserializes the request of an external call. */
  Object decodeRequest(Payload request);

  /** Serializes a command or a query. */
  Payload encodeCall(Object message);

  /** Reads the reply to this command or query. */
  Object decodeReply(Object message, Payload reply);

  Object decodeEvent(Payload event);

  /** The classes of the queries. */
  Set<Class<?>> queries();
}
