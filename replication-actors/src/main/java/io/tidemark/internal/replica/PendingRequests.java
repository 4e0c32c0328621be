package io.tidemark.internal.replica;

import io.tidemark.internal.replication.ReplicaEffect;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Consumer;

/**
 * Maps numeric tokens to the callbacks of requests that a replica has not answered yet. The
 * replica's decision logic sees only the tokens, which keeps it free of actor references. The
 * callback of a follower's latest fetch can also be kept, so that the leader can send further
 * records without waiting for another fetch.
 */
public final class PendingRequests {
  private final Map<Long, Consumer<?>> callers = new HashMap<>();
  private final Map<Integer, Consumer<?>> followers = new HashMap<>();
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

  public void keep(ReplicaEffect.KeepFetch fetch) {
    followers.put(fetch.follower(), callers.get(fetch.token()));
  }

  @SuppressWarnings("unchecked")
  public void push(ReplicaEffect.Push push) {
    ((Consumer<Object>) followers.get(push.follower())).accept(push.response());
  }

  public void answer(long token, Object response) {
    take(token).accept(response);
  }

  /**
   * Removes and returns the callback of a request, which the caller must then answer.
   *
   * @throws IllegalStateException when the request was already answered
   */
  @SuppressWarnings("unchecked")
  public Consumer<Object> take(long token) {
    Consumer<Object> caller = (Consumer<Object>) callers.remove(token);
    if (caller == null) {
      throw new IllegalStateException("second answer to request " + token);
    }
    return caller;
  }
}
