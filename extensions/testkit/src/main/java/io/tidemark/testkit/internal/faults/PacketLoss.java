package io.tidemark.testkit.internal.faults;

import java.io.InterruptedIOException;

/**
 * Delays the bytes of a {@link ConnectionRelay} as TCP does while the network drops all packets.
 *
 * <p>TCP doubles the time between its retransmissions, so lost data arrives at the first
 * retransmission after the outage, and not when the outage ends. A new connection can thus overtake
 * an old one by many seconds, even if the sender has closed the old connection meanwhile.
 */
final class PacketLoss {
  /** The key in the fault file that drops the packets of all connections that the JVM opens. */
  static final String FAULT = "packet-loss";

  /** Linux's shortest and longest retransmission timeouts. */
  private static final long MIN_TIMEOUT_MS = 200;

  private static final long MAX_TIMEOUT_MS = 120_000;

  private PacketLoss() {}

  /** Blocks until a packet that is sent now, or one of its retransmissions, gets through. */
  static void awaitDelivery() throws InterruptedIOException {
    long timeoutMs = MIN_TIMEOUT_MS;
    while (FaultHooks.isActive(FAULT)) {
      try {
        Thread.sleep(timeoutMs);
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        throw new InterruptedIOException("interrupted while waiting for a retransmission");
      }
      timeoutMs = Math.min(2 * timeoutMs, MAX_TIMEOUT_MS);
    }
  }
}
