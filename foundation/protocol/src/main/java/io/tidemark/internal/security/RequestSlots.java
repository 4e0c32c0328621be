package io.tidemark.internal.security;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;

/**
 * Limits how many requests of unauthenticated clients a server works on at once. The other requests
 * wait, and their addresses take turns, so that a flood from one address delays another address by
 * only one request. The caller bounds the number of waiting requests by limiting its connections.
 * This class is not thread-safe.
 *
 * @param <R> a request
 */
public final class RequestSlots<R> {
  /** The waiting requests of each address, with the address whose turn is next first. */
  private final Map<String, Deque<R>> waiting = new LinkedHashMap<>();

  private int freeSlots;

  public RequestSlots(int slots) {
    this.freeSlots = slots;
  }

  /** Takes a slot for the request and returns true, or else lets the request wait. */
  public boolean acquireOrWait(String address, R request) {
    if (freeSlots > 0) {
      freeSlots--;
      return true;
    }
    waiting.computeIfAbsent(address, it -> new ArrayDeque<>()).add(request);
    return false;
  }

  /** Forgets a request if it is still waiting. */
  public void cancel(String address, R request) {
    Deque<R> requests = waiting.get(address);
    if (requests != null && requests.remove(request) && requests.isEmpty()) {
      waiting.remove(address);
    }
  }

  /** Gives up a slot, and returns the waiting request that has now taken it, if there is one. */
  public Optional<R> release() {
    if (waiting.isEmpty()) {
      freeSlots++;
      return Optional.empty();
    }
    Map.Entry<String, Deque<R>> first = waiting.entrySet().iterator().next();
    String address = first.getKey();
    Deque<R> requests = first.getValue();
    waiting.remove(address);
    R next = requests.remove();
    if (!requests.isEmpty()) {
      waiting.put(address, requests);
    }
    return Optional.of(next);
  }
}
