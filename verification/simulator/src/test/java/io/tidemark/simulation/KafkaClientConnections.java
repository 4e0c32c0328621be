package io.tidemark.simulation;

import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;

/**
 * Models the connections of a simulated Kafka client, which has one connection to each node. Before
 * such a client repeats or gives up an unanswered request, it abandons that request's connection,
 * and ignores all further responses on it. The network may still deliver the request later.
 */
final class KafkaClientConnections {
  /** A connection, whose number is unique among the client's connections. */
  static final class Connection {
    final long number;
    private final Set<Object> unanswered = new HashSet<>();
    private boolean isAbandoned;

    private Connection(long number) {
      this.number = number;
    }

    /** Marks a request as answered, and returns whether the client still reads the response. */
    boolean receiveResponse(Object requestKey) {
      return !isAbandoned && unanswered.remove(requestKey);
    }
  }

  private final Map<Integer, Connection> byNode = new HashMap<>();
  private long lastNumber;

  /**
   * Returns the connection on which to send a request.
   *
   * @param requestKey is equal for requests that a client never has in flight at the same time
   */
  Connection beginRequest(int node, Object requestKey) {
    byNode.values().forEach(it -> it.isAbandoned = it.unanswered.contains(requestKey));
    byNode.values().removeIf(it -> it.isAbandoned);
    Connection connection = byNode.computeIfAbsent(node, id -> new Connection(++lastNumber));
    connection.unanswered.add(requestKey);
    return connection;
  }
}
