package io.tidemark.cluster.internal;

import io.tidemark.internal.controller.healing.HealingSettings;
import io.tidemark.internal.format.Voter;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.metadata.RegisteredBroker;
import io.tidemark.internal.metadata.TopicImage;
import io.tidemark.internal.protocol.PartitionId;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Holds a node's latest committed cluster metadata and the address of the active controller, so
 * that any thread can read them without asking an actor. It also tells registered listeners ({@link
 * NodeObserver}) about new metadata and crashed peers. This class is thread-safe.
 */
public final class NodeMetadataCache {
  /**
   * An active controller writes periodically, so no new metadata for this long means that it is
   * unreachable.
   */
  private static final long CONTROLLER_SILENCE_NANOS =
      3 * HealingSettings.DEFAULT.directoryOffsetInterval().toNanos();

  private final int brokerId;
  private final UUID incarnation;
  private final List<NodeObserver> observers = new ArrayList<>();

  /** The latest committed metadata, which is read without a lock. */
  private volatile MetadataImage image = MetadataImage.EMPTY;

  private volatile @Nullable String controllerAddress;
  private volatile List<Voter> voters = List.of();
  private volatile boolean isPendingVoter;
  private volatile long lastUpdateNanos;

  public NodeMetadataCache(int brokerId, UUID incarnation) {
    this.brokerId = brokerId;
    this.incarnation = incarnation;
  }

  public MetadataImage image() {
    return image;
  }

  /** Returns the active controller's address, or null while it is unknown. */
  public @Nullable String controllerAddress() {
    return controllerAddress;
  }

  public void setControllerAddress(@Nullable String address) {
    controllerAddress = address;
  }

  /** Stores newly committed metadata, and passes it to all observers. */
  public void handleMetadataChange(MetadataImage newImage) {
    synchronized (observers) {
      lastUpdateNanos = System.nanoTime();
      image = newImage;
      observers.forEach(observer -> observer.onMetadataChanged(newImage));
    }
  }

  /**
   * Stores the quorum's current voters, and determines whether this node is still waiting to become
   * one of them.
   */
  public void updateVoters(
      List<Voter> recordedVoters, MetadataImage metadata, UUID ownDirectoryId) {
    voters = recordedVoters;
    isPendingVoter =
        metadata.nodes().stateOf(brokerId).takesVoteOf() == brokerId
            || recordedVoters.stream()
                .anyMatch(it -> it.id() == brokerId && !it.directoryId().equals(ownDirectoryId));
  }

  /**
   * Returns a voter's {@code host:port}. It prefers the address that the broker has registered,
   * because the address may have changed since the quorum recorded it.
   */
  private static String addressOf(Voter voter, MetadataImage metadata) {
    RegisteredBroker broker = metadata.brokers().get(voter.id());
    return broker == null ? voter.address() : broker.address();
  }

  /**
   * Returns the addresses of the quorum's voters, or an empty list until this node has metadata.
   */
  public List<String> voterAddresses() {
    return voters.stream().map(voter -> addressOf(voter, image)).toList();
  }

  /**
   * Returns the addresses of the quorum's voters, or the configured addresses until this node has
   * metadata.
   */
  public List<String> voterAddressesOr(List<String> configuredAddresses) {
    List<String> recordedVoters = voterAddresses();
    return recordedVoters.isEmpty() ? configuredAddresses : recordedVoters;
  }

  /**
   * Counts the voters that are unfenced and still have the storage directory with which they became
   * voters.
   */
  public long countAvailableVoters() {
    Map<Integer, RegisteredBroker> brokers = image.brokers();
    return voters.stream()
        .filter(
            voter -> {
              RegisteredBroker broker = brokers.get(voter.id());
              return broker != null
                  && !broker.fenced()
                  && broker.directoryId().equals(voter.directoryId());
            })
        .count();
  }

  /**
   * Returns whether this node is meant to be a voter but cannot vote yet, for example because its
   * storage directory is new.
   */
  public boolean isPendingVoter() {
    return isPendingVoter;
  }

  /**
   * Tells all observers that the broker process with this incarnation ID appears to have exited.
   */
  public void notifyProcessExit(UUID exitedIncarnation) {
    synchronized (observers) {
      observers.forEach(observer -> observer.onProcessExited(exitedIncarnation));
    }
  }

  /** Adds an observer, and immediately passes it the current metadata. */
  public void addObserver(NodeObserver observer) {
    synchronized (observers) {
      observers.add(observer);
      observer.onMetadataChanged(image);
    }
  }

  /**
   * Returns whether a controller was recently active, this broker is registered and unfenced, and
   * the cluster is not being restored from a backup. The controller's address may be unknown,
   * because an election would otherwise make all nodes unready at the same moment.
   */
  public boolean isReady() {
    MetadataImage metadata = image;
    RegisteredBroker self = metadata.brokers().get(brokerId);
    return !isControllerSilent()
        && isRegistered(metadata)
        && !metadata.backups().isClosedForRestore()
        && self != null
        && !self.fenced();
  }

  /**
   * Returns whether no new metadata has arrived for several seconds. A node that does not vote
   * never forgets the last leader of the quorum, so only recent metadata proves that a controller
   * is still active.
   */
  public boolean isControllerSilent() {
    return System.nanoTime() - lastUpdateNanos >= CONTROLLER_SILENCE_NANOS;
  }

  /**
   * Returns whether the metadata contains a registration of this process. Only the lower half of
   * the incarnation ID is compared, because the same process may register several times.
   */
  public boolean isRegistered(MetadataImage metadata) {
    RegisteredBroker self = metadata.brokers().get(brokerId);
    return self != null
        && self.incarnation().getLeastSignificantBits() == incarnation.getLeastSignificantBits();
  }

  /**
   * Returns the UID of this node's actor system. It is the lower half of the incarnation ID, and
   * stays the same when the broker registers again.
   */
  public long systemUid() {
    return incarnation.getLeastSignificantBits();
  }

  /** Returns the name of the partition's topic, or an empty string if the topic is unknown. */
  public String topicNameOf(PartitionId partition) {
    TopicImage topic = image.topicsById().get(partition.topicId());
    return topic == null ? "" : topic.name();
  }

  /**
   * Returns the other brokers that have a port for other nodes and have not shut down, by broker
   * ID.
   */
  public Map<Integer, PeerCrashDetector.Peer> peersToWatch(MetadataImage metadata) {
    Map<Integer, PeerCrashDetector.Peer> peers = new HashMap<>();
    for (RegisteredBroker broker : metadata.brokers().values()) {
      if (broker.id() != brokerId && broker.livenessPort() > 0 && !broker.hasShutDown()) {
        peers.put(
            broker.id(),
            new PeerCrashDetector.Peer(
                broker.incarnation(), broker.address(), broker.livenessPort()));
      }
    }
    return peers;
  }
}
