package io.tidemark.internal.channel;

import akka.actor.Address;
import akka.actor.typed.ActorRef;
import io.tidemark.internal.channel.socket.SelectorLoop;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Remembers which local actors have recently sent a request to which node. {@link PeerInbox} drops
 * replies to all other actors, so that a peer cannot use its connection to send messages to
 * arbitrary actors. This class is thread-safe.
 */
final class ReplyFilter {

  private record ExpectedReply(ActorRef<?> requester, Address node) {}

  private final long periodNanos;
  private volatile Set<ExpectedReply> current = ConcurrentHashMap.newKeySet();
  private volatile Set<ExpectedReply> previous = ConcurrentHashMap.newKeySet();

  /**
   * Creates a filter that remembers each requester for one to two periods.
   *
   * @param period must exceed the time that a replica takes to respond
   */
  ReplyFilter(Duration period) {
    this.periodNanos = period.toNanos();
  }

  void add(ActorRef<?> requester, Address node) {
    current.add(new ExpectedReply(requester, node));
  }

  void remove(ActorRef<?> requester, Address node) {
    ExpectedReply expected = new ExpectedReply(requester, node);
    current.remove(expected);
    previous.remove(expected);
  }

  boolean contains(ActorRef<?> requester, Address node) {
    ExpectedReply expected = new ExpectedReply(requester, node);
    return current.contains(expected) || previous.contains(expected);
  }

  /**
   * Forgets the requesters that were inactive for a whole period, and repeats this periodically on
   * the loop.
   */
  void expirePeriodically(SelectorLoop loop) {
    previous = current;
    current = ConcurrentHashMap.newKeySet();
    loop.schedule(periodNanos, () -> expirePeriodically(loop));
  }
}
