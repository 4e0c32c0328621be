package io.tidemark.internal.channel.artery;

import static java.util.concurrent.TimeUnit.SECONDS;

import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Decides which of Artery's outgoing connections to one peer address no longer lead to the process
 * that has this address.
 *
 * <p>When a host vanishes, nothing closes the connections to it. Artery never reads from an
 * outgoing connection, so it keeps writing until TCP gives up, which takes about 15 minutes on
 * Linux. If another pod has inherited the IP address, it keeps writing forever. Meanwhile, the
 * peer's replacement gets no response.
 *
 * <p>TCP keepalive does not help, because it probes only idle connections, and Java cannot set
 * {@code TCP_USER_TIMEOUT}.
 *
 * <p>Silence alone is no reason to close a connection, because the peer may only be paused, and the
 * application's messages in that connection would be lost. A connection is stale if a new process
 * has introduced itself at the peer's address, or if the peer is silent and its host name now has
 * another IP address.
 *
 * <p>Invariant: once a reachable process has had all its connections at one IP address for three
 * seconds, no connection to that address is closed while the process stays reachable, whatever DNS
 * answers.
 *
 * @param <C> identifies a connection
 */
final class StaleConnectionDetector<C> {

  /**
   * How long a connection must have been in use to be attributed to the peer's current process. A
   * younger connection may be the one through which the new process has just been reached. If it
   * belongs to the old process after all, then the IP address reveals that, or the new host resets
   * it.
   */
  static final long MIN_AGE_NANOS = SECONDS.toNanos(3);

  /** Stands for the UID of a peer that has not completed Artery's handshake. */
  static final long UNKNOWN_PROCESS = 0;

  /** When each open connection was first seen while the current process was reachable. */
  private final Map<C, Long> usedSinceNanos = new HashMap<>();

  private long processUid = UNKNOWN_PROCESS;

  /** The IP addresses of the open connections, and since when they have been the same. */
  private Set<String> addresses = Set.of();

  private long addressesSinceNanos;

  /** The IP address at which the current process has responded to heartbeats, if that is known. */
  private Optional<String> provenAddress = Optional.empty();

  /**
   * Records the peer's current state, and returns the connections that belong to its predecessor.
   *
   * @param uid the UID of the actor system that has last introduced itself at the peer's address
   * @param isReachable whether the peer is a cluster member that responds to heartbeats
   * @param now a monotonic time in nanoseconds
   */
  List<C> findConnectionsToReplacedProcess(
      long uid, boolean isReachable, Set<C> openConnections, long now) {
    usedSinceNanos.keySet().retainAll(openConnections);
    if (uid != processUid) {
      List<C> stale =
          usedSinceNanos.entrySet().stream()
              .filter(entry -> now - entry.getValue() >= MIN_AGE_NANOS)
              .map(Map.Entry::getKey)
              .toList();
      usedSinceNanos.clear();
      forgetAddresses();
      processUid = uid;
      return stale;
    }
    if (isReachable && processUid != UNKNOWN_PROCESS) {
      openConnections.forEach(connection -> usedSinceNanos.putIfAbsent(connection, now));
    }
    return List.of();
  }

  /**
   * Records the IP addresses of the open connections. If they stay at a single address while the
   * peer is reachable, then heartbeats get through to that address, which proves more than DNS.
   */
  void recordAddresses(boolean isReachable, Set<String> currentAddresses, long now) {
    if (!isReachable) {
      forgetAddresses();
    } else if (!currentAddresses.equals(addresses)) {
      addresses = currentAddresses;
      addressesSinceNanos = now;
    } else if (addresses.size() == 1 && now - addressesSinceNanos >= MIN_AGE_NANOS) {
      provenAddress = addresses.stream().findAny();
    }
  }

  private void forgetAddresses() {
    addresses = Set.of();
    provenAddress = Optional.empty();
  }

  /**
   * Returns whether the peer's host name should be resolved again. Each of Artery's streams
   * resolves the name by itself, so heartbeats can arrive while another stream has the old address.
   *
   * @param openConnections the IP address of each connection
   */
  static boolean needsLookup(boolean isReachable, Map<?, String> openConnections) {
    return !isReachable || openConnections.values().stream().distinct().count() > 1;
  }

  /**
   * Returns the connections to IP addresses that the peer's host name no longer has, except for an
   * address at which the peer is known to respond.
   *
   * @param openConnections the IP address of each connection that was open before the lookup began
   * @param resolvedAddresses the result of the lookup, which proves nothing if it is empty
   */
  List<C> findConnectionsToFormerAddresses(
      Map<C, String> openConnections, Set<String> resolvedAddresses) {
    if (resolvedAddresses.isEmpty()) {
      return List.of();
    }
    Set<String> validAddresses = new HashSet<>(resolvedAddresses);
    provenAddress.ifPresent(validAddresses::add);
    return openConnections.keySet().stream()
        .filter(it -> !validAddresses.contains(openConnections.get(it)))
        .toList();
  }
}
