package io.tidemark.internal.security;

import static java.util.concurrent.TimeUnit.SECONDS;

import com.typesafe.config.Config;
import io.tidemark.internal.settings.SettingsReader;
import java.net.InetAddress;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Limits the number of connections to one port, both in total and per IP address. This class is
 * thread-safe.
 *
 * <p>If new connections were simply refused at the limit, an attacker could lock everybody out with
 * idle sockets. Instead, a new connection replaces the oldest unauthenticated connection of the
 * address that has the most of them. An address that exceeds its own limit loses its own oldest
 * unauthenticated connection, which may be the new one. Authenticated connections are never
 * replaced.
 *
 * @param <C> a connection
 */
public final class ConnectionLimits<C> {
  /** Maximum size of a message before authentication. */
  public static final int MAX_HANDSHAKE_BYTES = 1 << 10;

  /** The time that a connection has to authenticate. */
  public static final long HANDSHAKE_TIMEOUT_NANOS = SECONDS.toNanos(3);

  /**
   * How many periods of {@link #HANDSHAKE_TIMEOUT_NANOS} a handshake that makes progress may take.
   * It bounds the time for which an unauthenticated peer can keep a connection by sending slowly.
   */
  public static final int MAX_HANDSHAKE_PERIODS = 3;

  /**
   * Unauthenticated connections have their own limit, because each may hold the memory of a TLS
   * handshake.
   */
  static final int MAX_UNAUTHENTICATED = 128;

  /** Maximum numbers of connections on one port. */
  public record Maximum(int total, int perAddress) {
    /**
     * Reads the connection limits from the configuration.
     *
     * @param path the configuration section that contains the two limits
     */
    public static Maximum from(Config config, String path) {
      SettingsReader reader = new SettingsReader(config);
      return new Maximum(
          reader.getInt(path + ".max-connections", 1, 100_000),
          reader.getInt(path + ".max-connections-per-address", 1, 100_000));
    }
  }

  private final Maximum maximum;
  private final Map<C, InetAddress> addressByConnection = new HashMap<>();
  private final Map<InetAddress, Integer> countByAddress = new HashMap<>();

  /** The unauthenticated connections of each address, oldest first. Empty sets are removed. */
  private final Map<InetAddress, Set<C>> unauthenticated = new LinkedHashMap<>();

  private int unauthenticatedCount;

  public ConnectionLimits(Maximum maximum) {
    this.maximum = maximum;
  }

  /**
   * Adds a connection. If that exceeds a limit, returns the connection that the caller must close,
   * which can be the new one.
   */
  public synchronized Optional<C> add(C connection, InetAddress address) {
    addressByConnection.put(connection, address);
    unauthenticated.computeIfAbsent(address, it -> new LinkedHashSet<>()).add(connection);
    unauthenticatedCount++;
    Set<C> candidates = Set.of();
    if (countByAddress.merge(address, 1, Integer::sum) > maximum.perAddress()) {
      candidates = unauthenticated.get(address);
    } else if (addressByConnection.size() > maximum.total()
        || unauthenticatedCount > MAX_UNAUTHENTICATED) {
      candidates = Collections.max(unauthenticated.values(), Comparator.comparingInt(Set::size));
    }
    Optional<C> evicted = candidates.stream().findFirst();
    evicted.ifPresent(this::remove);
    return evicted;
  }

  /** Marks a connection as authenticated, so that no new connection can replace it. */
  public synchronized void markAuthenticated(C connection) {
    InetAddress address = addressByConnection.get(connection);
    Set<C> connections = unauthenticated.get(address);
    if (connections != null && connections.remove(connection)) {
      unauthenticatedCount--;
      if (connections.isEmpty()) {
        unauthenticated.remove(address);
      }
    }
  }

  /** Stops counting a connection. This has no effect if it has already been removed. */
  public synchronized void remove(C connection) {
    markAuthenticated(connection);
    countByAddress.computeIfPresent(
        addressByConnection.remove(connection), (address, count) -> count == 1 ? null : count - 1);
  }
}
