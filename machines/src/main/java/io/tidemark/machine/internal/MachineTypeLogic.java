package io.tidemark.machine.internal;

import io.tidemark.machine.internal.core.model.MachineLogic;
import io.tidemark.machine.internal.core.model.Payload;
import java.util.Set;

/**
 * The logic of a type, with the serialization that its callers need. Each method may throw.
 *
 * @param <S> type of the state
 */
public interface MachineTypeLogic<S> extends MachineLogic<S> {
  /**
   * A result, as {@link #decodeCall} returns it. The reply of a failed request is a {@code
   * StoredFailure}.
   */
  record RequestWithReply(Object request, Object reply) {}

  /** Reads a call to the outside. */
  Object decodeRequest(Payload request);

  /** Serializes a command or a query. */
  Payload encodeCall(Object message);

  /** Reads the reply to this command or query. */
  Object decodeReply(Object message, Payload reply);

  Object decodeEvent(Payload event);

  /** The classes of the queries. */
  Set<Class<?>> queries();
}
