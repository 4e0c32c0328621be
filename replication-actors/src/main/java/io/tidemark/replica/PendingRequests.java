package io.tidemark.replica;

import java.util.HashMap;
import java.util.Map;
import java.util.function.Consumer;

/** The senders that wait for a core's answers. The core identifies them only by a token. */
public final class PendingRequests {
  private final Map<Long, Consumer<?>> callers = new HashMap<>();
  private long nextToken;

  /**
   * Returns a new token for the sender's request.
   *
   * @param <T> type of the response
   */
  public <T> long remember(Consumer<T> caller) {
    long token = nextToken++;
    callers.put(token, caller);
    return token;
  }

  /**
   * @throws IllegalStateException when the request was already answered
   */
  @SuppressWarnings("unchecked")
  public void answer(long token, Object response) {
    Consumer<Object> caller = (Consumer<Object>) callers.remove(token);
    if (caller == null) {
      throw new IllegalStateException("second answer to the same request: " + response);
    }
    caller.accept(response);
  }
}
