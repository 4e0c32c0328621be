package io.tidemark.internal.channel;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;

import io.tidemark.internal.channel.handshake.ConnectionKind;
import io.tidemark.internal.retry.Backoff;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Decides when to open connections to one other node, and finds out where. The node's port comes
 * from its registration or from a lookup through Akka's remoting, and its IP address from DNS. Both
 * are kept until something newer is known, so that reconnecting waits for neither, and a refused
 * connection shows within milliseconds that the process has exited. This class is thread-safe.
 *
 * <p>Invariant: lookups and connection attempts happen at a limited rate that does not depend on
 * the number of requests. A node that restarts is therefore not flooded with them, however many
 * partitions and senders are waiting for it.
 */
final class NodeRoute {
  /** How often the route looks for due work while it lacks a connection. */
  static final long TICK_NANOS = MILLISECONDS.toNanos(200);

  /** For how long a node must have answered lookups, but not on its port, to be reported. */
  static final long UNREACHABLE_NANOS = SECONDS.toNanos(5);

  /** The first attempts are quick, because an exiting process may close its port last. */
  private static final long MIN_CONNECT_BACKOFF_NANOS = MILLISECONDS.toNanos(1);

  private static final long MAX_CONNECT_BACKOFF_NANOS = MILLISECONDS.toNanos(500);
  private static final long MAX_LOOKUP_BACKOFF_NANOS = SECONDS.toNanos(2);

  /** A connection that closes sooner than this does not reset the backoff. */
  private static final long STABLE_CONNECTION_NANOS = SECONDS.toNanos(1);

  /**
   * Provides a route's clock, timers and I/O. No method may block, or call the route before it
   * returns.
   */
  interface Network {
    /** Returns the monotonic time in nanoseconds. */
    long now();

    void schedule(long delayNanos, Runnable task);

    /** Asks the node for its port, and reports an answer to {@link NodeRoute#handleLocated}. */
    void lookUp();

    /** Resolves the node's host name, and always reports to {@link NodeRoute#handleResolved}. */
    void resolve();

    /**
     * Starts to connect, and reports to {@link NodeRoute#handleOpened} and {@link
     * NodeRoute#handleClosed}. Returns the action that abandons the attempt.
     */
    Runnable connect(Attempt attempt);

    /** Reports that the node runs, but that no connection to its port succeeds. */
    void reportUnreachable(int port, String reason);

    void reportReachable();
  }

  /** An outgoing connection. Its number distinguishes it from earlier attempts. */
  record Attempt(long number, ConnectionKind kind, InetSocketAddress address, String portToken) {}

  /** What the node's host did with the TCP connection of an attempt. */
  enum Outcome {
    ACCEPTED,
    REFUSED,
    UNANSWERED
  }

  /** The connections of one kind. Each side opens at most one. */
  private static final class Link {
    private final ConnectionKind kind;
    private final Backoff backoff =
        new Backoff(MIN_CONNECT_BACKOFF_NANOS, MAX_CONNECT_BACKOFF_NANOS);

    /** This side's connection, which is open or being opened, or null if there is none. */
    private @Nullable Attempt outgoing;

    private Runnable abandonOutgoing = () -> {};
    private boolean isOpen;
    private long openedAtNanos;
    private long nextAttemptNanos;

    /** Closes the connection that the other side has opened. It is null if there is none. */
    private @Nullable Runnable closeIncoming;

    Link(ConnectionKind kind, long now) {
      this.kind = kind;
      this.nextAttemptNanos = now;
    }
  }

  private final Network network;
  private final PeerOutbox outbox;
  private final Link control;
  private final Link records;
  private final Backoff lookupBackoff = new Backoff(TICK_NANOS, MAX_LOOKUP_BACKOFF_NANOS);

  /** The registered port of each observed process. An address rarely has more than one. */
  private final Map<PeerObserver, Integer> observers = new HashMap<>();

  private @Nullable InetAddress host;

  /** The node's port, or 0 until it is known. */
  private int port;

  /**
   * The port of a registration that arrived while another port worked, or 0 if there is none. It
   * may be that of an earlier process, so it is tried only when the working port fails.
   */
  private int untriedPort;

  private String portToken = "";

  /** Where a control connection was last accepted, or null if none was. */
  private @Nullable InetSocketAddress reachedAddress;

  /** Why the last attempt at a control connection has failed, or null if it has not. */
  private @Nullable String failure;

  /** Since when the node has answered lookups without being connected, or null if it has not. */
  private @Nullable Long answeringSinceNanos;

  private boolean needsLookup = true;
  private boolean needsResolution = true;
  private boolean isResolving;
  private boolean isTickScheduled;
  private long nextLookupNanos;
  private long nextResolutionNanos;
  private long attemptCount;

  NodeRoute(Network network, PeerOutbox outbox) {
    long now = network.now();
    this.network = network;
    this.outbox = outbox;
    this.control = new Link(ConnectionKind.CONTROL, now);
    this.records = new Link(ConnectionKind.RECORDS, now);
    this.nextLookupNanos = now;
    this.nextResolutionNanos = now;
  }

  /** Starts the lookups and connection attempts that are needed and due. */
  synchronized void connectIfNeeded() {
    long now = network.now();
    outbox.expire(now);
    List<Link> missing = Stream.of(control, records).filter(this::isMissing).toList();
    if (missing.isEmpty()) {
      return;
    }
    if (needsLookup && !control.isOpen && now - nextLookupNanos >= 0) {
      nextLookupNanos = now + lookupBackoff.nextDelay();
      network.lookUp();
    }
    if (needsResolution && !isResolving && now - nextResolutionNanos >= 0) {
      nextResolutionNanos = now + TICK_NANOS;
      isResolving = true;
      network.resolve();
    }
    for (Link link : missing) {
      if (link.outgoing == null && host != null && port > 0 && now - link.nextAttemptNanos >= 0) {
        Attempt attempt =
            new Attempt(attemptCount++, link.kind, new InetSocketAddress(host, port), portToken);
        link.outgoing = attempt;
        link.abandonOutgoing = network.connect(attempt);
      }
    }
    if (!isTickScheduled) {
      isTickScheduled = true;
      network.schedule(TICK_NANOS, this::handleTick);
    }
  }

  /**
   * Returns whether this side has to open a connection. An observed node gets a control connection
   * even if it has opened one itself, because only an accepted connection shows that a later
   * refusal means an exit. It also gets one for records, so that a new leader can be reached at
   * once.
   */
  private boolean isMissing(Link link) {
    boolean isNeededInAdvance =
        link.kind == ConnectionKind.CONTROL || (control.isOpen && !outbox.isConnected(link.kind));
    return !link.isOpen
        && (outbox.hasWaitingRequests(link.kind) || (!observers.isEmpty() && isNeededInAdvance));
  }

  private synchronized void handleTick() {
    isTickScheduled = false;
    connectIfNeeded();
  }

  /** Keeps the node connected from now on, and tells the observer about its process's port. */
  synchronized void addObserver(PeerObserver observer, int registeredPort) {
    observers.put(observer, registeredPort);
    untriedPort = control.isOpen ? registeredPort : 0;
    if (!control.isOpen) {
      port = registeredPort;
      // What an earlier process has accepted says nothing about this one, which may have moved.
      reachedAddress = null;
      needsResolution = true;
      lookUpSoon();
      restartAttempts();
    }
    connectIfNeeded();
  }

  synchronized void removeObserver(PeerObserver observer) {
    observers.remove(observer);
  }

  /** Handles the node's answer to a lookup, which also shows that the node runs. */
  synchronized void handleLocated(int locatedPort, String locatedToken) {
    long now = network.now();
    needsLookup = false;
    untriedPort = 0;
    if (locatedPort != port || !locatedToken.equals(portToken)) {
      port = locatedPort;
      portToken = locatedToken;
      answeringSinceNanos = null;
      restartAttempts();
    }
    if (answeringSinceNanos == null || control.isOpen) {
      answeringSinceNanos = control.isOpen ? null : now;
    } else if (failure != null && now - answeringSinceNanos >= UNREACHABLE_NANOS) {
      network.reportUnreachable(port, failure);
    }
    connectIfNeeded();
  }

  /** Handles the result of a DNS lookup, which is null if the lookup has failed. */
  synchronized void handleResolved(@Nullable InetAddress resolved) {
    isResolving = false;
    needsResolution = resolved == null;
    if (resolved != null && !resolved.equals(host)) {
      host = resolved;
      restartAttempts();
    }
    connectIfNeeded();
  }

  /** Abandons the attempts that are under way, because they use an outdated address or token. */
  private void restartAttempts() {
    for (Link link : List.of(control, records)) {
      if (!link.isOpen) {
        link.outgoing = null;
        link.abandonOutgoing.run();
        link.backoff.reset();
        link.nextAttemptNanos = network.now();
      }
    }
  }

  private void lookUpSoon() {
    needsLookup = true;
    lookupBackoff.reset();
    nextLookupNanos = network.now();
  }

  /** Handles the end of an attempt's handshake. Returns false if the attempt has been abandoned. */
  synchronized boolean handleOpened(Attempt attempt) {
    Link link = linkOf(attempt.kind());
    if (!attempt.equals(link.outgoing)) {
      return false;
    }
    link.isOpen = true;
    link.openedAtNanos = network.now();
    if (attempt.kind() == ConnectionKind.CONTROL) {
      reachedAddress = attempt.address();
      failure = null;
      answeringSinceNanos = null;
      lookupBackoff.reset();
      network.reportReachable();
      observers.forEach(
          (observer, registeredPort) -> {
            if (registeredPort == attempt.address().getPort()) {
              callObserver(observer::handleConnected);
            } else {
              callObserver(() -> observer.handleRefused(/* hasExited= */ false));
            }
          });
      connectIfNeeded();
    }
    return true;
  }

  /** Handles the end of an outgoing connection, or the failure of an attempt, by trying again. */
  synchronized void handleClosed(Attempt attempt, Outcome outcome, String reason) {
    Link link = linkOf(attempt.kind());
    if (!attempt.equals(link.outgoing)) {
      return;
    }
    long now = network.now();
    if (!link.isOpen) {
      // The node may have restarted with another port or token, or on another host.
      needsLookup = true;
      needsResolution = true;
      if (attempt.kind() == ConnectionKind.CONTROL) {
        handleControlFailure(attempt.address(), outcome, reason);
      }
    } else if (now - link.openedAtNanos >= STABLE_CONNECTION_NANOS) {
      link.backoff.reset();
    }
    link.outgoing = null;
    link.isOpen = false;
    long delayNanos = link.backoff.nextDelay();
    link.nextAttemptNanos = now + delayNanos;
    network.schedule(delayNanos, this::connectIfNeeded);
  }

  private void handleControlFailure(InetSocketAddress address, Outcome outcome, String reason) {
    failure = reason;
    if (untriedPort != 0) {
      port = untriedPort;
      untriedPort = 0;
    }
    if (outcome == Outcome.ACCEPTED) {
      reachedAddress = address;
    } else if (outcome == Outcome.REFUSED) {
      boolean hasExited = address.equals(reachedAddress) && control.closeIncoming == null;
      observers.forEach(
          (observer, registeredPort) -> {
            if (registeredPort == address.getPort()) {
              callObserver(() -> observer.handleRefused(hasExited));
            }
          });
    }
  }

  /**
   * Handles a connection that the node has opened. The node has given up its previous one, which is
   * therefore closed.
   *
   * @param close closes the new connection, and identifies it for {@link #handleIncomingClosed}
   */
  synchronized void handleIncoming(ConnectionKind kind, Runnable close) {
    Link link = linkOf(kind);
    if (link.closeIncoming != null) {
      link.closeIncoming.run();
    }
    link.closeIncoming = close;
    if (kind == ConnectionKind.CONTROL && !control.isOpen) {
      lookUpSoon();
    }
    connectIfNeeded();
  }

  synchronized void handleIncomingClosed(ConnectionKind kind, Runnable close) {
    Link link = linkOf(kind);
    if (close.equals(link.closeIncoming)) {
      link.closeIncoming = null;
      connectIfNeeded();
    }
  }

  /** Calls an observer outside of this route's lock, because it may wait for a sender's lock. */
  private void callObserver(Runnable call) {
    network.schedule(0, call);
  }

  private Link linkOf(ConnectionKind kind) {
    return kind == ConnectionKind.CONTROL ? control : records;
  }

  /** Returns whether the node has answered a lookup, but the connection to its port fails. */
  synchronized boolean isPortBlocked() {
    return answeringSinceNanos != null
        && failure != null
        && !outbox.isConnected(ConnectionKind.CONTROL);
  }

  /** Returns the node's last known port, or 0 if none is known. */
  synchronized int port() {
    return port;
  }

  /**
   * Returns whether the route has no connection and nothing to remember, as for a former client.
   */
  synchronized boolean isUnused() {
    return port == 0
        && !isTickScheduled
        && control.closeIncoming == null
        && records.closeIncoming == null;
  }
}
