package io.tidemark.kafka;

import io.tidemark.kafka.common.Exchange;
import io.tidemark.security.ClientMemory;
import io.tidemark.security.ConnectionLimits;
import io.tidemark.security.Quota;
import io.tidemark.security.Quotas;
import java.net.InetAddress;
import java.util.ArrayDeque;
import java.util.Deque;

/** A client's connection: its requests in the order of their arrival. For the loop's thread. */
final class Connection implements ClientMemory.Holder {
  /** More than a client sends at once; what comes then stays in the socket. */
  private static final int MAX_IN_FLIGHT = 8;

  private final String id;
  private final InetAddress client;
  private final ConnectionLoop loop;
  private final Deque<Exchange> exchanges = new ArrayDeque<>();
  private final long acceptedAt = System.nanoTime();
  private String principal = "";

  /** Of the answer that is being sent; 0 for none. */
  private long writingBytes;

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

  void authenticated(String user, Quotas quotas) {
    principal = user;
    quota = quotas.of(user);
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
    return writingBytes > 0;
  }

  void writing(long bytes) {
    writingBytes = bytes;
  }

  @Override
  public String principal() {
    return principal;
  }

  @Override
  public long bufferedBytes() {
    long bytes = writingBytes + loop.incompleteBytes(this);
    for (Exchange each : exchanges) {
      bytes += each.isAnswered() && each.answer() != null ? each.answer().size() : 0;
    }
    return bytes;
  }

  @Override
  public void evict() {
    loop.fail(this, principal + " holds too much in incomplete requests and unread answers");
  }

  /** The memory of what is still worked on is given back, too: nobody will read more of it. */
  void end() {
    exchanges.forEach(Exchange::release);
    exchanges.clear();
    writingBytes = 0;
  }
}
