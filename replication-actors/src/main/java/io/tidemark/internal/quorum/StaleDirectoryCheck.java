package io.tidemark.internal.quorum;

import static java.util.concurrent.TimeUnit.SECONDS;

import io.tidemark.internal.log.LogState;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.metadata.RegisteredBroker;
import io.tidemark.internal.protocol.controller.QuorumMessage.Expectation;
import io.tidemark.internal.protocol.replica.FetchRequest;
import io.tidemark.internal.protocol.replica.Fetcher;
import io.tidemark.internal.protocol.replica.ReplicaRequest;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Keeps data directories with outdated Raft state out of the controller quorum.
 *
 * <p>A directory that was rolled back, for example from a disk snapshot, has forgotten votes and
 * acknowledged records. The rollback is detected if the directory's metadata log ends below the
 * offset that the controller has recorded for it. A directory is also stale if an operator has
 * since rebuilt the quorum from one surviving node. Such a forced recovery raises a number called
 * the generation, which all quorum messages carry. In both cases the node restarts with a new
 * directory ID, so that the quorum treats it as a new member.
 *
 * <p>Invariant: a directory whose log ends below its recorded offset receives no metadata from, and
 * gives no vote to, a member that knows that offset. The directory therefore stays behind, and is
 * detected again after each restart, until it has its new ID.
 */
public final class StaleDirectoryCheck {

  /** The decision about an incoming quorum message. */
  public sealed interface Verdict {}

  /** Pass the message on to the quorum's Raft logic. */
  public record Accept() implements Verdict {}

  /**
   * Drop the message, because this member cannot check it until its log is loaded. The sender
   * retries.
   */
  public record Drop() implements Verdict {}

  /**
   * The sender's directory is stale. Respond with the generation and offset that it should have.
   */
  public record Reject(Expectation expected) implements Verdict {}

  /**
   * Store the sender's newer generation. The local directory is empty, so it needs no new ID. The
   * sender repeats its message.
   */
  public record Adopt(long generation) implements Verdict {}

  /** This member must stop, and start again with a new directory ID in this generation. */
  public record Renew(long generation, String reason) implements Verdict {}

  private static final long HELLO_INTERVAL_NANOS = SECONDS.toNanos(1);

  private final UUID directoryId;
  private final LongSupplier generation;
  private final Supplier<@Nullable LogState> log;
  private final Supplier<MetadataImage> image;

  /**
   * The stored high watermark at startup, up to which the metadata must be applied before
   * directories can be checked; −1 until the log is recovered.
   */
  private long highWatermarkAtStart = -1;

  private long nextHelloNanos;

  /**
   * Creates the check for the member that has this data directory.
   *
   * @param log returns the durable log; null until it is recovered
   * @param image returns the committed metadata
   */
  public StaleDirectoryCheck(
      UUID directoryId,
      LongSupplier generation,
      Supplier<@Nullable LogState> log,
      Supplier<MetadataImage> image) {
    this.directoryId = directoryId;
    this.generation = generation;
    this.log = log;
    this.image = image;
  }

  /**
   * Returns the generation and the log end offset that a voter's directory must have for its vote
   * to count. The result is empty while this member is still applying its own log. For a null
   * directory, any offset is enough.
   */
  public Optional<Expectation> expectationOf(@Nullable UUID voterDirectoryId) {
    if (highWatermarkAtStart < 0 && log.get() != null) {
      highWatermarkAtStart = log.get().highWatermark();
    }
    if (highWatermarkAtStart < 0 || image.get().nextOffset() < highWatermarkAtStart) {
      return Optional.empty();
    }
    return Optional.of(
        new Expectation(
            generation.getAsLong(),
            voterDirectoryId,
            image.get().nodes().seenOffset(voterDirectoryId)));
  }

  /**
   * Returns the addresses of absent nodes that the controller should contact with a Hello, because
   * they might not find it themselves. After a forced recovery, the old voters do not know that a
   * former observer now leads. And a node that is its own only configured voter has nobody to ask
   * after losing its disk.
   *
   * @param voterAddresses the configured voter addresses. They are contacted if no running broker
   *     has one of them, because a node that is missing from the recovered metadata would otherwise
   *     never find the controller
   */
  public List<String> pollAddressesToContact(long nowNanos, List<String> voterAddresses) {
    boolean wasRecovered = generation.getAsLong() > 0;
    if ((!wasRecovered && voterAddresses.size() > 1) || nowNanos < nextHelloNanos) {
      return List.of();
    }
    nextHelloNanos = nowNanos + HELLO_INTERVAL_NANOS;
    Set<String> absent = new LinkedHashSet<>();
    boolean isControllerDiscoverable = !wasRecovered && image.get().brokers().isEmpty();
    for (RegisteredBroker broker : image.get().brokers().values()) {
      if (broker.fenced() && !broker.directoryId().equals(directoryId)) {
        if (wasRecovered) {
          absent.add(broker.address());
        }
      } else {
        isControllerDiscoverable |= voterAddresses.contains(broker.address());
      }
    }
    if (!isControllerDiscoverable) {
      absent.addAll(voterAddresses);
    }
    return List.copyOf(absent);
  }

  /**
   * Checks the generation of a request for the metadata log and, for a fetch, whether its sender
   * was rolled back.
   */
  public Verdict checkRequest(long senderGeneration, ReplicaRequest<?> request) {
    if (senderGeneration != generation.getAsLong() || !(request instanceof FetchRequest fetch)) {
      return checkGeneration(senderGeneration);
    }
    UUID senderDirectoryId =
        fetch.fetcher() instanceof Fetcher.Follower follower ? follower.directoryId() : null;
    return expectationOf(senderDirectoryId)
        .<Verdict>map(
            expected ->
                fetch.fetchOffset() < expected.endOffset() ? new Reject(expected) : new Accept())
        .orElseGet(Drop::new);
  }

  /** Checks only the sender's generation, as for a Hello request. */
  public Verdict checkGeneration(long senderGeneration) {
    return checkOwnDirectory(new Expectation(senderGeneration, null, 0));
  }

  /**
   * Checks this member's own directory against what a vote request or a rejection expects of it. A
   * rejection alone does not prove a rollback, because it may refer to an old, delayed fetch.
   */
  public Verdict checkOwnDirectory(Expectation expected) {
    long ownGeneration = generation.getAsLong();
    if (expected.generation() < ownGeneration) {
      return new Reject(new Expectation(ownGeneration, null, 0));
    }
    boolean namesOffset = directoryId.equals(expected.directoryId()) && expected.endOffset() > 0;
    if (expected.generation() == ownGeneration && !namesOffset) {
      return new Accept();
    }
    LogState state = log.get();
    if (state == null) {
      return new Drop();
    }
    if (expected.generation() > ownGeneration) {
      if (state.voters().isEmpty()) {
        return new Adopt(expected.generation());
      }
      return new Renew(
          expected.generation(), "is from before a forced recovery of the controller quorum");
    }
    if (state.endOffset() >= expected.endOffset()) {
      return new Accept();
    }
    return new Renew(
        ownGeneration,
        "is an old copy: its metadata ends at offset %s, but it has had offset %s"
            .formatted(state.endOffset(), expected.endOffset()));
  }
}
