package io.tidemark.internal.replica;

import io.tidemark.internal.replication.ReplicaEffect;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Consumer;

/**
 * Maps numeric tokens to the callbacks of requests that a replica has not responded to yet. The
 * replica's decision logic sees only the tokens, which keeps it free of actor references. The
 * callback of a follower's latest fetch can also be kept, so that the leader can send further
 * records without waiting for another fetch.
 */
public final class PendingRequests {
  private final Map<Long, Consumer<?>> callers = new HashMap<>();
  private final Map<Integer, Consumer<?>> followers = new HashMap<>();
  private long nextToken;

  /**
   * Registers a request's callback, and returns a new token that identifies the request.
   *
   * @param <T> type of the response
   */
  public <T> long remember(Consumer<T> caller) {
    long token = nextToken++;
    callers.put(token, caller);
    return token;
  }

  /** Keeps the callback of a follower's pending fetch as the destination of later pushes. */
  public void keep(ReplicaEffect.KeepFetch fetch) {
    followers.put(fetch.follower(), callers.get(fetch.token()));
  }

  /** Sends an additional response to the follower's kept fetch. */
  @SuppressWarnings("unchecked")
  public void push(ReplicaEffect.Push push) {
    Consumer<Object> callback = (Consumer<Object>) followers.get(push.follower());
if (callback == null) { throw new IllegalStateException("no fetch of broker " + push.follower() + " was kept for pushes"); }
callback.accept(push.response());
  }

  public void answer(long token, Object response) {
    take(token).accept(response);
  }

  /**
   * Removes and returns the callback of a request, to which the caller must then pass the response.
   *
   * @throws IllegalStateException if the request already has its response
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
