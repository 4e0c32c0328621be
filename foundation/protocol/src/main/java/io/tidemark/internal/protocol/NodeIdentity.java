package io.tidemark.internal.protocol;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.nio.ByteBuffer;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Identifies the sender of a message or the peer of a connection, so that the receiver can reject
 * nodes of another cluster.
 *
 * <p>IDs alone are not enough, because a node that starts from a cloned data directory has the same
 * IDs as the original. The identity therefore also includes the node's address, the controller
 * voters in its configuration, and its last registration with the controller.
 *
 * @param cluster the cluster's ID, or null if the sender does not know it yet
 * @param generation a number that increases whenever an operator forcibly recovers the controller
 *     quorum after the loss of its majority
 * @param restoredFrom the original cluster and the time of the restore if this cluster was restored
 *     from a backup; otherwise null
 * @param id the broker's ID, or −1 for a client
 * @param directory the ID of the node's storage directory; null for a client, and before the node
 *     has created the directory
 * @param address {@code host:port} of the node's actor system; empty for a client
 * @param voters the voter addresses in the node's configuration, as hash codes so that they fit
 *     into the handshake that opens each of Tidemark's TCP connections
 * @param endOffset the end offset of the node's metadata log, or {@link Long#MAX_VALUE} until that
 *     log has been loaded
 * @param registered the node's last registration with the controller according to its own metadata,
 *     or null if there is none for this directory
 */
public record NodeIdentity(
    @Nullable UUID cluster,
    long generation,
    @Nullable Restored restoredFrom,
    int id,
    @Nullable UUID directory,
    String address,
    List<Integer> voters,
    long endOffset,
    @Nullable Registered registered) {

  /**
   * A node's last registration in its own committed metadata. A clone that has run separately from
   * the original cluster has a registration that the original never saw.
   *
   * @param epoch the offset of the registration in the metadata log
   * @param process the lower 64 bits of the random ID that the node's process chose at startup
   * @param address the hash code of its address
   * @param until no other registration of the node follows below this offset
   */
  public record Registered(long epoch, long process, int address, long until) {}

  /**
   * The ID of the first cluster in a chain of restores, and the time of the latest restore, as in
   * {@code RestoreOrigin}.
   */
  public record Restored(UUID root, long sinceMs) {
    /**
     * Returns whether this restore replaces the known cluster, which is either the original or the
     * result of an earlier restore of that original.
     */
    boolean isSuccessorOf(NodeIdentity knownIdentity) {
      Restored earlier = knownIdentity.restoredFrom;
      return root.equals(knownIdentity.cluster)
          || (earlier != null && root.equals(earlier.root) && sinceMs > earlier.sinceMs);
    }
  }

  /** The identity of a client that has not connected to any cluster yet. */
  public static final NodeIdentity UNKNOWN =
      ofClient(/* cluster= */ null, /* generation= */ 0, /* restoredFrom= */ null);

  /**
   * The generation that a node presents if it can learn of a forced quorum recovery only after it
   * has joined the cluster.
   */
  public static final long ANY_GENERATION = -1;

  /** Stands for a null UUID in the encoded form. */
  private static final UUID NULL_UUID = new UUID(0, 0);

  /** Stands for a missing registration in the encoded form. */
  private static final Registered NOT_REGISTERED =
      new Registered(/* epoch= */ 0, /* process= */ 0, /* address= */ 0, /* until= */ 0);

  private static final int FIXED_BYTES =
      3 * 16 + 6 * Long.BYTES + 2 * Integer.BYTES + 2 * Short.BYTES;

  public NodeIdentity {
    Objects.requireNonNull(address);
    voters = List.copyOf(voters);
  }

  /** Converts the configured voter addresses to the hash codes that an identity carries. */
  public static List<Integer> hashesOf(List<String> voterAddresses) {
    return voterAddresses.stream().map(String::hashCode).toList();
  }

  /** Returns whether the sender's configuration lists a controller voter at this address. */
  public boolean listsVoter(String voterAddress) {
    return voters.contains(voterAddress.hashCode());
  }

  /** Returns whether this is the identity of a node rather than a client. */
  public boolean belongsToNode() {
    return !address.isEmpty();
  }

  /**
   * Returns only the fields that identify the cluster. A client adopts them as its own identity.
   */
  public NodeIdentity forClient() {
    return ofClient(cluster, generation, restoredFrom);
  }

  private static NodeIdentity ofClient(
      @Nullable UUID cluster, long generation, @Nullable Restored restoredFrom) {
    return new NodeIdentity(
        cluster,
        generation,
        restoredFrom,
        /* id= */ -1,
        /* directory= */ null,
        /* address= */ "",
        /* voters= */ List.of(),
        /* endOffset= */ 0,
        /* registered= */ null);
  }

  /** Returns whether both identities have the same cluster ID and the same generation. */
  public boolean hasSameClusterAndGeneration(NodeIdentity other) {
    return Objects.equals(cluster, other.cluster) && generation == other.generation;
  }

  /**
   * Returns whether this identity belongs to the known cluster, or to its successor after a forced
   * recovery or a restore. Any cluster qualifies if none is known yet.
   */
  public boolean isSameOrSuccessorOf(NodeIdentity knownIdentity) {
    return knownIdentity.cluster == null
        || (restoredFrom != null && restoredFrom.isSuccessorOf(knownIdentity))
        || (knownIdentity.cluster.equals(cluster) && generation >= knownIdentity.generation);
  }

  /** Describes the cluster ID and generation for log lines and errors. */
  public String describeCluster() {
    return "cluster " + cluster + (generation > 0 ? " in generation " + generation : "");
  }

  public byte[] encode() {
    byte[] addressBytes = address.getBytes(UTF_8);
    ByteBuffer out =
        ByteBuffer.allocate(FIXED_BYTES + addressBytes.length + Integer.BYTES * voters.size());
    writeUuid(out, cluster).putLong(generation);
    Restored restored = Objects.requireNonNullElse(restoredFrom, new Restored(NULL_UUID, 0));
    writeUuid(out, restored.root).putLong(restored.sinceMs).putInt(id);
    writeUuid(out, directory)
        .putShort((short) addressBytes.length)
        .put(addressBytes)
        .putShort((short) voters.size());
    voters.forEach(out::putInt);
    Registered registration = Objects.requireNonNullElse(registered, NOT_REGISTERED);
    out.putLong(endOffset).putLong(registration.epoch).putLong(registration.process);
    return out.putInt(registration.address).putLong(registration.until).array();
  }

  public static NodeIdentity decode(ByteBuffer in) {
    return new NodeIdentity(
        readUuid(in),
        in.getLong(),
        readRestored(in),
        in.getInt(),
        readUuid(in),
        readString(in),
        readVoterHashes(in),
        in.getLong(),
        readRegistration(in));
  }

  private static @Nullable Registered readRegistration(ByteBuffer in) {
    var registration = new Registered(in.getLong(), in.getLong(), in.getInt(), in.getLong());
    return registration.until == 0 ? null : registration;
  }

  private static ByteBuffer writeUuid(ByteBuffer out, @Nullable UUID id) {
    UUID value = id == null ? NULL_UUID : id;
    return out.putLong(value.getMostSignificantBits()).putLong(value.getLeastSignificantBits());
  }

  private static @Nullable UUID readUuid(ByteBuffer in) {
    UUID id = new UUID(in.getLong(), in.getLong());
    return id.equals(NULL_UUID) ? null : id;
  }

  private static @Nullable Restored readRestored(ByteBuffer in) {
    UUID root = readUuid(in);
    long sinceMs = in.getLong();
    return root == null ? null : new Restored(root, sinceMs);
  }

  private static String readString(ByteBuffer in) {
    byte[] bytes = new byte[readCount(in)];
    in.get(bytes);
    return new String(bytes, UTF_8);
  }

  private static List<Integer> readVoterHashes(ByteBuffer in) {
    return Stream.generate(in::getInt).limit(readCount(in)).toList();
  }

  private static int readCount(ByteBuffer in) {
    int count = Short.toUnsignedInt(in.getShort());
    if (count > in.remaining()) {
      throw new IllegalArgumentException("the sender's identity is incomplete");
    }
    return count;
  }
}
