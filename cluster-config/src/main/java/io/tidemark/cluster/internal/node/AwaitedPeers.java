package io.tidemark.cluster.internal.node;

import static java.util.concurrent.TimeUnit.SECONDS;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;

/**
 * Decides for how long a starting node waits for the running peers to which it has no connection. A
 * peer whose Akka remoting has failed cannot tell its token, and must not keep every node that
 * restarts out of service. A peer that answers, but not on its data port, is awaited without a
 * limit, because that is a fault of the deployment, which should stop a rolling update.
 */
final class AwaitedPeers {
  static final long MAX_WAIT_NANOS = SECONDS.toNanos(20);

  private final Map<String, Long> awaitedSinceNanos = new HashMap<>();

  /** Records the peers that are missing now, and returns those that the node starts without. */
  List<String> findOverdue(List<String> missing, Predicate<String> isPortBlocked, long nowNanos) {
    awaitedSinceNanos.keySet().retainAll(missing);
    missing.forEach(peer -> awaitedSinceNanos.putIfAbsent(peer, nowNanos));
    return awaitedSinceNanos.entrySet().stream()
        .filter(it -> nowNanos - it.getValue() >= MAX_WAIT_NANOS)
        .map(Map.Entry::getKey)
        .filter(isPortBlocked.negate())
        .toList();
  }
}
