package io.tidemark.kafka;

import io.tidemark.security.ConnectionLimits;
import io.tidemark.security.Quota;
import java.net.InetAddress;
import java.util.ArrayDeque;
import java.util.Deque;

/** A client's connection: its requests in the order of their arrival. For the loop's thread. */
final class Connection {
  /** More than a client sends at once; what comes then stays in the socket. */
  private static final int MAX_IN_FLIGHT = 8;

  private final String id;
  private final InetAddress client;
  private final ConnectionLoop loop;
  private final Deque<Exchange> exchanges = new ArrayDeque<>();
  private final long acceptedAt = System.nanoTime();
  private boolean writing;

  /** Null until the client has authenticated. */
  private Quota quota;

  Connection(String id, InetAddress client, ConnectionLoop loop) {
    this.id = id;
    this.client = client;
    this.loop = loop;
  }

  String id() {
    return id;
  }

  InetAddress client() {
    return client;
  }

  /**
   * @param release gives the request's memory back
   */
  Exchange begin(Runnable release) {
    Exchange exchange = new Exchange(() -> loop.answered(this), release);
    exchanges.add(exchange);
    return exchange;
  }

  boolean isGreetingOverdue(long now) {
    return now - acceptedAt > ConnectionLimits.GREETING_NANOS;
  }

  void authenticated(Quota ofPrincipal) {
    quota = ofPrincipal;
  }

  Quota quota() {
    return quota;
  }

  boolean isFull() {
    return exchanges.size() >= MAX_IN_FLIGHT;
  }

  /** The oldest request, if it is answered; else null. */
  Exchange takeAnswered() {
    if (exchanges.isEmpty() || !exchanges.peek().isAnswered()) {
      return null;
    }
    Exchange exchange = exchanges.poll();
    exchange.release();
    return exchange;
  }

  boolean isWriting() {
    return writing;
  }

  void writing(boolean isWriting) {
    writing = isWriting;
  }

  /** The memory of what is still worked on is given back, too: nobody will read more of it. */
  void end() {
    exchanges.forEach(Exchange::release);
    exchanges.clear();
  }
}
