package io.tidemark.internal.channel;

import static java.util.concurrent.TimeUnit.SECONDS;

import io.tidemark.internal.channel.handshake.ConnectionKind;
import io.tidemark.internal.channel.socket.ActorRefTable;
import io.tidemark.internal.channel.socket.FrameFormat;
import io.tidemark.internal.channel.socket.SendLimits;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.stream.Stream;

/**
 * Holds everything that is on its way to one peer: its open connections, and the requests that wait
 * for a connection. This class is thread-safe, and takes no lock while a connection is open.
 *
 * <p>Invariant: all these bytes count against one limit ({@link SendLimits}), of which records can
 * never take the share that votes and heartbeats need. A message that does not fit is handed back
 * to its sender, or closes its connection. Concurrent senders may each exceed the limit by one
 * message.
 */
final class PeerOutbox {
  /** How long a request waits for a connection. By then, its sender has retried or given up. */
  static final long QUEUE_TIMEOUT_NANOS = SECONDS.toNanos(10);

  /** The part of the limit that only the control connection may use. */
  private static final int CONTROL_RESERVE_BYTES = 4 << 20;

  /** The memory that is charged for each message in addition to its payload. */
  private static final int MESSAGE_OVERHEAD_BYTES = 512;

  /**
   * A message, which is encoded only once its connection is known.
   *
   * @param encoder creates the frame, given the numbers of the actor refs on that connection
   */
  record Message(
      ConnectionKind kind, int payloadBytes, Function<ActorRefTable, FrameFormat.Frame> encoder) {
    int bytes() {
      return MESSAGE_OVERHEAD_BYTES + payloadBytes;
    }
  }

  /** An open connection to the peer, whichever side has opened it. */
  interface Connection {
    void send(Message message);

    long unsentBytes();

    /** Reports the reason as a fault, and closes the connection. */
    void fail(String reason);
  }

  enum Result {
    /** A connection has the message, which is lost only if that connection closes. */
    SENT,
    /** The message waits for a connection, which the caller has to open. */
    QUEUED,
    /** Too many bytes are on their way to the peer. The caller has to tell the message's sender. */
    NO_ROOM,
    /** The message is a reply, and the connection of its request has closed. */
    DISCONNECTED
  }

  private record WaitingMessage(Message message, long queuedAtNanos) {}

  /** The connections and waiting requests of one kind. */
  private static final class Channel {
    /**
     * The newest is last and carries the messages, because older ones may lead to a vanished host.
     */
    private volatile List<Connection> connections = List.of();

    private final Deque<WaitingMessage> waiting = new ArrayDeque<>();

    long unsentBytes() {
      long bytes = 0;
      for (Connection connection : connections) {
        bytes += connection.unsentBytes();
      }
      return bytes;
    }
  }

  private final Channel records = new Channel();
  private final Channel control = new Channel();
  private final AtomicLong waitingBytes = new AtomicLong();
  private final AtomicLong messageLossCount = new AtomicLong();

  private Channel channelOf(ConnectionKind kind) {
    return kind == ConnectionKind.RECORDS ? records : control;
  }

  /** Sends a message if a connection is open. */
  Result send(Message message) {
    List<Connection> connections = channelOf(message.kind()).connections;
    if (connections.isEmpty()) {
      return Result.DISCONNECTED;
    }
    if (hasRoomFor(message)) {
      connections.getLast().send(message);
      return Result.SENT;
    }
    if (message.kind() == ConnectionKind.RECORDS && !SendLimits.isSmall(message.bytes())) {
      return Result.NO_ROOM;
    }
    // Not even an error would fit, so only the end of the connection can show the loss.
    connections.forEach(it -> it.fail("the other side does not read its data"));
    return Result.SENT;
  }

  /** Sends a request, or queues it until a connection opens. */
  Result sendOrQueue(Message message, LongSupplier nanoTime) {
    Result result = send(message);
    return result == Result.DISCONNECTED ? queue(message, nanoTime.getAsLong()) : result;
  }

  private synchronized Result queue(Message message, long nowNanos) {
    if (isConnected(message.kind())) {
      return send(message);
    }
    if (!hasRoomFor(message)) {
      return Result.NO_ROOM;
    }
    channelOf(message.kind()).waiting.add(new WaitingMessage(message, nowNanos));
    waitingBytes.addAndGet(message.bytes());
    return Result.QUEUED;
  }

  private boolean hasRoomFor(Message message) {
    long unsentBytes = waitingBytes.get() + records.unsentBytes() + control.unsentBytes();
    if (message.kind() == ConnectionKind.CONTROL) {
      return unsentBytes + message.bytes() <= SendLimits.MAX_BYTES;
    }
    return SendLimits.hasRoomFor(message.bytes(), unsentBytes)
        && unsentBytes + message.bytes() <= SendLimits.MAX_BYTES - CONTROL_RESERVE_BYTES;
  }

  /** Switches to a newly opened connection, which first carries the waiting requests. */
  synchronized void add(ConnectionKind kind, Connection connection) {
    Channel channel = channelOf(kind);
    // Send the waiting requests before publishing the connection, so that new ones cannot overtake.
    while (!channel.waiting.isEmpty()) {
      connection.send(removeOldest(channel));
    }
    channel.connections =
        Stream.concat(channel.connections.stream(), Stream.of(connection)).toList();
  }

  synchronized void remove(ConnectionKind kind, Connection closed) {
    Channel channel = channelOf(kind);
    channel.connections = channel.connections.stream().filter(it -> !it.equals(closed)).toList();
    recordMessageLoss();
  }

  /** Notes that messages to or from the peer may have been lost. */
  void recordMessageLoss() {
    messageLossCount.incrementAndGet();
  }

  long messageLossCount() {
    return messageLossCount.get();
  }

  /** Gives up the requests for which no connection could be opened in time. */
  synchronized void expire(long nowNanos) {
    for (Channel channel : List.of(records, control)) {
      while (!channel.waiting.isEmpty()
          && nowNanos - channel.waiting.getFirst().queuedAtNanos() >= QUEUE_TIMEOUT_NANOS) {
        removeOldest(channel);
      }
    }
  }

  private Message removeOldest(Channel channel) {
    Message oldest = channel.waiting.remove().message();
    waitingBytes.addAndGet(-oldest.bytes());
    return oldest;
  }

  boolean isConnected(ConnectionKind kind) {
    return !channelOf(kind).connections.isEmpty();
  }

  synchronized boolean hasWaitingRequests(ConnectionKind kind) {
    return !channelOf(kind).waiting.isEmpty();
  }
}
