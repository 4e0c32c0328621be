package io.tidemark.internal.kafka;

import io.tidemark.internal.kafka.common.RequestExchange;
import io.tidemark.internal.security.ClientMemoryLimiter;
import io.tidemark.internal.security.ClientQuotas;
import io.tidemark.internal.security.ConnectionLimits;
import io.tidemark.internal.security.PrincipalQuota;
import java.net.InetAddress;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.ToLongFunction;
import org.apache.kafka.common.network.NetworkReceive;

/** A client's connection: its requests in the order of their arrival. For the loop's thread. */
final class KafkaConnection implements ClientMemoryLimiter.Holder {
  /** More than a client sends at once; what comes then stays in the socket. */
  private static final int MAX_IN_FLIGHT = 8;

  /** A request that waits for memory. Only its bytes are kept. */
  record Deferred(NetworkReceive receive, long heapBytes) {}

  private final String id;
  private final InetAddress client;
  private final Consumer<KafkaConnection> answered;
  private final ToLongFunction<KafkaConnection> incompleteBytes;
  private final BiConsumer<KafkaConnection, String> fail;
  private final Deque<RequestExchange> exchanges = new ArrayDeque<>();
  private final long acceptedAt = System.nanoTime();
  private String principal = "";

  /** Of the answer that is being sent; 0 for none. */
  private long writingBytes;

  /** A request to log in again, which waits for the answers to all earlier ones; or null. */
  private NetworkReceive login;

  /** Null for none. No later request is read meanwhile. */
  Deferred deferred;

  /** Null until the client has authenticated. */
  private PrincipalQuota quota;

  /**
   * @param answered is called when one of its requests has an answer
   * @param incompleteBytes the size of the request that is still arriving
   * @param fail closes it, with a reason
   */
  KafkaConnection(
      String id,
      InetAddress client,
      Consumer<KafkaConnection> answered,
      ToLongFunction<KafkaConnection> incompleteBytes,
      BiConsumer<KafkaConnection, String> fail) {
    this.id = id;
    this.client = client;
    this.answered = answered;
    this.incompleteBytes = incompleteBytes;
    this.fail = fail;
  }

  String id() {
    return id;
  }

  InetAddress client() {
    return client;
  }

  /**
   * @param release gives the request's bytes back
   * @param worked runs when it is answered
   */
  RequestExchange begin(Runnable release, Runnable worked) {
    RequestExchange exchange =
        new RequestExchange(
            () -> {
              worked.run();
              answered.accept(this);
            },
            release);
    exchanges.add(exchange);
    return exchange;
  }

  boolean isGreetingOverdue(long now) {
    return now - acceptedAt > ConnectionLimits.GREETING_NANOS;
  }

  void authenticated(String user, ClientQuotas quotas) {
    principal = user;
    quota = quotas.of(user);
  }

  PrincipalQuota quota() {
    return quota;
  }

  boolean isFull() {
    RequestExchange last = exchanges.peekLast();
    return exchanges.size() >= MAX_IN_FLIGHT
        || login != null
        || deferred != null
        || (last != null && last.holdsBackLater());
  }

  boolean isIdle() {
    return exchanges.isEmpty();
  }

  void holdLogin(NetworkReceive handshake) {
    login = handshake;
  }

  /** The waiting login, when all earlier answers are sent; else null. */
  NetworkReceive takeLogin() {
    NetworkReceive due = exchanges.isEmpty() && !isWriting() ? login : null;
    if (due != null) {
      login = null;
    }
    return due;
  }

  /** The oldest request, if it is answered; else null. */
  RequestExchange takeAnswered() {
    if (exchanges.isEmpty() || !exchanges.peek().isAnswered()) {
      return null;
    }
    RequestExchange exchange = exchanges.poll();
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
    long bytes = writingBytes + incompleteBytes.applyAsLong(this);
    bytes += deferred == null ? 0 : deferred.receive().size();
    for (RequestExchange each : exchanges) {
      bytes += each.isAnswered() && each.answer() != null ? each.answer().size() : 0;
    }
    return bytes;
  }

  @Override
  public void evict() {
    fail.accept(this, principal + " holds too much in incomplete requests and unread answers");
  }

  /** The memory of what is still worked on is given back, too: nobody will read more of it. */
  void end() {
    exchanges.forEach(RequestExchange::release);
    exchanges.clear();
    writingBytes = 0;
  }
}
