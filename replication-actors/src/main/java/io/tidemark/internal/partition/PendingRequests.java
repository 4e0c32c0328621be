package io.tidemark.internal.partition;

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
  private final Map<Long, Consumer<?>> callbacks = new HashMap<>();
  private final Map<Integer, Consumer<?>> pushCallbacks = new HashMap<>();
  private long nextToken;

  /**
   * Registers a request's callback, and returns a new token that identifies the request.
   *
   * @param <T> type of the response
   */
  public <T> long register(Consumer<T> callback) {
    long token = nextToken++;
    callbacks.put(token, callback);
    return token;
  }

  /** Keeps the callback of a follower's pending fetch as the destination of later pushes. */
  public void keepForPushes(ReplicaEffect.KeepFetch fetch) {
    pushCallbacks.put(fetch.follower(), callbacks.get(fetch.token()));
  }

  /** Sends an additional response to the follower's kept fetch. */
  @SuppressWarnings("unchecked")
  public void push(ReplicaEffect.Push push) {
    Consumer<Object> callback = (Consumer<Object>) pushCallbacks.get(push.follower());
    if (callback == null) {
      throw new IllegalStateException(
          "no fetch of broker " + push.follower() + " was kept for pushes");
    }
    callback.accept(push.response());
  }

  public void respond(long token, Object response) {
    remove(token).accept(response);
  }

  /**
   * Removes and returns the callback of a request, to which the caller must then pass the response.
   *
   * @throws IllegalStateException if the request already has its response
   */
  @SuppressWarnings("unchecked")
  public Consumer<Object> remove(long token) {
    Consumer<Object> callback = (Consumer<Object>) callbacks.remove(token);
    if (callback == null) {
      throw new IllegalStateException("second answer to request " + token);
    }
    return callback;
  }
}
