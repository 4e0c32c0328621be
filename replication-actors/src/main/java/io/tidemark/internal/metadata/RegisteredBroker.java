package io.tidemark.internal.metadata;

import java.util.Collection;
import java.util.List;
import java.util.UUID;

/**
 * A broker's entry in the cluster's metadata: how to reach it, and whether the controller considers
 * it alive. Each start of the broker's process replaces the entry.
 *
 * @param epoch the broker epoch, which is the offset of this registration in the metadata log and
 *     therefore differs for each start (KIP-380)
 * @param incarnation a new ID for each start of the process
 * @param directoryId identifies the data directory
 * @param address {@code host:port} of its actor system
 * @param livenessPort the port on which the process accepts connections from other nodes, which
 *     also shows them when it exits; 0 for none
 * @param rack the broker's rack; empty when not set
 * @param maxMessageBytes the broker's {@code tidemark.max-frame-size}
 * @param fenced whether the broker counts as dead: it is in no ISR and leads no partition
 * @param shuttingDown whether it is handing over its leaderships; it gets no new ones until it
 *     registers again
 * @param interrupted whether it was fenced since it registered
 * @param expired whether it was last fenced because its heartbeats had stopped for {@code
 *     tidemark.controller.session-timeout}
 * @param kafkaAddress {@code host:port} for Kafka's clients, or empty if the broker has no listener
 *     for them
 * @param clientPort the port for Tidemark's clients, on the host of its address; 0 for none
 * @param revoked whether the broker's lease for running entities has been revoked, so that other
 *     nodes may take them over. This registration never gets a lease again
 * @param expiredWhileFenced whether it is fenced on a report of its death, and its session has
 *     timed out since
 * @param started whether it has reported, with a renewal of its lease, that it has finished
 *     starting. Only nodes with fast failover report this
 */
public record RegisteredBroker(
    int id,
    long epoch,
    UUID incarnation,
    UUID directoryId,
    String address,
    int livenessPort,
    String rack,
    int maxMessageBytes,
    boolean fenced,
    boolean shuttingDown,
    boolean interrupted,
    boolean expired,
    String kafkaAddress,
    int clientPort,
    boolean revoked,
    boolean expiredWhileFenced,
    boolean started) {

  /**
   * Returns the host part of the broker's address, which also applies to its data and client ports.
   */
  public String host() {
    return address.substring(0, address.lastIndexOf(':'));
  }

  /**
   * Returns the UID of the broker's actor system, which is the lower half of its incarnation ID.
   */
  public long uid() {
    return incarnation.getLeastSignificantBits();
  }

  /**
   * Returns a hash of the broker's ID and address. It helps to recognize a cloned cluster, whose
   * brokers have the same IDs at other addresses.
   */
  public int addressHash() {
    return (id + "@" + address).hashCode();
  }

  public static List<Integer> addressHashes(Collection<RegisteredBroker> brokers) {
    return brokers.stream().map(RegisteredBroker::addressHash).sorted().toList();
  }

  /** Returns whether the broker may join an ISR and become leader. */
  public boolean isEligible() {
    return !fenced && !shuttingDown;
  }

  /**
   * Returns whether the broker has announced its shutdown and has stopped since. Nobody should
   * contact it, because its IP address may already belong to another host.
   */
  public boolean hasShutDown() {
    return shuttingDown && fenced;
  }

  /**
   * Returns whether the broker may hold a lease for running entities, and so may get shards and
   * take over from other nodes. It must not be fenced, and its lease must not have been revoked.
   */
  public boolean mayHoldLease() {
    return !fenced && !revoked;
  }

  /**
   * Returns whether the broker is fenced and its session has timed out. It has no valid lease then.
   */
  public boolean hasSessionExpired() {
    return fenced && (expired || expiredWhileFenced);
  }

  /**
   * Returns whether the broker is fenced only because it was reported dead, for example after a
   * refused connection. The report may be wrong, so the broker keeps its ID and its lease until its
   * session times out.
   */
  public boolean isSuspected() {
    return fenced && interrupted && !hasSessionExpired();
  }

  /**
   * Returns a copy of this entry in which the broker is fenced.
   *
   * @param sessionExpired whether the reason is that its heartbeats have stopped for a session
   *     timeout
   */
  public RegisteredBroker asFenced(boolean sessionExpired) {
    return with(
        /* isFenced= */ true,
        shuttingDown,
        sessionExpired,
        revoked,
        /* wasFenced= */ true,
        /* hasExpiredWhileFenced= */ false,
        started);
  }

  public RegisteredBroker asExpiredWhileFenced() {
    return with(fenced, shuttingDown, expired, revoked, interrupted, true, started);
  }

  RegisteredBroker asUnfenced() {
    return with(false, shuttingDown, expired, revoked, interrupted, false, started);
  }

  public RegisteredBroker withShuttingDown() {
    return with(fenced, true, expired, revoked, interrupted, expiredWhileFenced, started);
  }

  public RegisteredBroker asRevoked() {
    return with(fenced, shuttingDown, expired, true, interrupted, expiredWhileFenced, started);
  }

  public RegisteredBroker asStarted() {
    return with(fenced, shuttingDown, expired, revoked, interrupted, expiredWhileFenced, true);
  }

  private RegisteredBroker with(
      boolean isFenced,
      boolean isShuttingDown,
      boolean hasExpired,
      boolean isRevoked,
      boolean wasFenced,
      boolean hasExpiredWhileFenced,
      boolean hasStarted) {
    return new RegisteredBroker(
        id,
        epoch,
        incarnation,
        directoryId,
        address,
        livenessPort,
        rack,
        maxMessageBytes,
        isFenced,
        isShuttingDown,
        wasFenced,
        hasExpired,
        kafkaAddress,
        clientPort,
        isRevoked,
        hasExpiredWhileFenced,
        hasStarted);
  }
}
