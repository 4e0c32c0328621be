package io.tidemark.internal.security;

import io.tidemark.internal.memory.MemoryAccount;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Limits the memory that all connections to one of a broker's client ports can use. This class is
 * thread-safe.
 *
 * <p>Requests in progress free their memory when the broker responds, so the port just stops
 * reading from a principal whose requests take too much memory. Partly received requests and unread
 * responses are different, because a stalled client could hold them forever. When these exceed the
 * limit, the principal that holds the most loses its largest connection.
 */
public final class ClientMemoryLimiter {
  /** A connection whose buffers count against the limit. */
  public interface Connection {
    String principal();

    /**
     * Returns the memory of partly received requests and unsent responses, or 0 once the connection
     * is closed.
     */
    long bufferedBytes();

    /** Closes the connection in order to free its buffers. */
    void evict();
  }

  private static final int NEGLIGIBLE_BYTES = 64 << 10;

  private final MemoryAccount memory;
  private final long minLimitBytes;
  private final Map<String, Long> requestBytesByPrincipal = new ConcurrentHashMap<>();
  private final AtomicLong requestBytes = new AtomicLong();

  /** The last known buffer size of each connection that has buffered bytes. */
  private final Map<Connection, Long> bufferedBytesByConnection = new HashMap<>();

  private long bufferedBytes;

  /**
   * Creates the limiter for one port.
   *
   * @param memory the account whose limit applies once to buffers and once to requests in progress.
   *     One principal's requests may take half of that limit
   * @param minLimitBytes a lower bound for the limit
   */
  public ClientMemoryLimiter(MemoryAccount memory, long minLimitBytes) {
    this.memory = memory;
    this.minLimitBytes = minLimitBytes;
  }

  private long limit() {
    return Math.max(minLimitBytes, memory.limit());
  }

  /**
   * Charges a principal for the memory of a request in progress. A negative size releases the
   * memory.
   */
  public void addRequestBytes(String principal, long bytes) {
    requestBytes.addAndGet(bytes);
    memory.add(bytes);
    requestBytesByPrincipal.merge(
        principal, bytes, (one, other) -> one + other == 0 ? null : one + other);
  }

  /** Returns whether there is enough memory to read another request from this principal. */
  public boolean acceptsRequests(String principal) {
    return requestBytes.get() < limit()
        && requestBytesByPrincipal.getOrDefault(principal, 0L) < limit() / 2;
  }

  /** Accounts for the records that have been collected for responses that are not complete yet. */
  public void addPendingResponseBytes(long bytes) {
    memory.add(bytes);
  }

  /**
   * Returns the memory left for records in responses. Half of the limit is kept for minimal
   * responses, so that a large number of consumers does not cause connections to be closed.
   */
  public long availableResponseBytes() {
    return limit() / 2 - memory.bytes();
  }

  /**
   * Returns whether a connection may queue a large response. Unread responses get half of the
   * limit, which leaves room before a connection has to be closed. A connection with hardly any
   * unread responses always may, so that stalled clients cannot starve it.
   *
   * @param unsentBytes the size of that connection's unread responses
   */
  public synchronized boolean hasRoomForResponse(int responseBytes, long unsentBytes) {
    return unsentBytes <= NEGLIGIBLE_BYTES || bufferedBytes + responseBytes <= limit() / 2;
  }

  /**
   * Records the current size of a connection's buffers, and closes connections while the total
   * exceeds the limit.
   */
  public synchronized void handleBuffersChanged(Connection connection) {
    refreshBufferSize(connection);
    if (bufferedBytes > limit()) {
      // Refresh all sizes first, so that no connection is closed for memory that is already free.
      List.copyOf(bufferedBytesByConnection.keySet()).forEach(this::refreshBufferSize);
    }
    while (bufferedBytes > limit()) {
      Connection largest = selectForEviction();
      largest.evict();
      refreshBufferSize(largest);
    }
  }

  private void refreshBufferSize(Connection connection) {
    long currentBytes = connection.bufferedBytes();
    Long previousBytes =
        currentBytes == 0
            ? bufferedBytesByConnection.remove(connection)
            : bufferedBytesByConnection.put(connection, currentBytes);
    long change = currentBytes - (previousBytes == null ? 0 : previousBytes);
    bufferedBytes += change;
    memory.add(change);
  }

  /** Returns the largest connection of the principal whose connections buffer the most bytes. */
  private Connection selectForEviction() {
    Map<String, Long> byPrincipal = new HashMap<>();
    bufferedBytesByConnection.forEach(
        (connection, bytes) -> byPrincipal.merge(connection.principal(), bytes, Long::sum));
    return Collections.max(
        bufferedBytesByConnection.keySet(),
        Comparator.<Connection>comparingLong(it -> byPrincipal.getOrDefault(it.principal(), 0L))
            .thenComparingLong(bufferedBytesByConnection::get));
  }
}
