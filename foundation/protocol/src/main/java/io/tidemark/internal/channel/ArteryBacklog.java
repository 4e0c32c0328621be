package io.tidemark.internal.channel;

import akka.actor.Address;
import io.tidemark.internal.channel.socket.SendLimits;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Limits the bytes that are handed to Artery for a silent peer. Artery limits only the number of
 * queued messages, so the responses to a frozen follower's parked fetches would fill the heap. This
 * class is thread-safe.
 */
final class ArteryBacklog {
  private final Map<Address, Long> bytesSinceContact = new ConcurrentHashMap<>();

  /** Counts a message, or returns false if the peer has to be considered disconnected. */
  boolean tryAdd(Address peer, int bytes) {
    return bytesSinceContact.merge(peer, (long) bytes, Long::sum) <= SendLimits.MAX_BYTES;
  }

  /** Records that a message of the peer has arrived, which shows that it runs. */
  void recordContact(Address peer) {
    bytesSinceContact.remove(peer);
  }
}
