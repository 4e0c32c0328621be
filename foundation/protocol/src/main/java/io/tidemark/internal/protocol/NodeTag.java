package io.tidemark.internal.protocol;

import java.nio.charset.StandardCharsets;
import java.util.UUID;

/**
 * A hash of a node's address that is embedded in the ID of a consumer group member or transactional
 * producer. It lets a coordinator recognize the clients that ran on a failed node without waiting
 * for their timeouts.
 *
 * <p>The tag replaces the first half of the client's random UUID, which coordinators store anyway.
 * It is not verified, because a false tag harms only the client that sent it.
 *
 * @param bits a hash of the node's address
 */
public record NodeTag(long bits) {
  /** The number of characters that the tag occupies at the start of a UUID's string form. */
  private static final int TEXT_LENGTH = 18;

  /**
   * Returns the tag of the node at this address.
   *
   * @param address {@code host:port} of an actor system
   */
  public static NodeTag of(String address) {
    return extractFrom(UUID.nameUUIDFromBytes(address.getBytes(StandardCharsets.UTF_8)));
  }

  /** Extracts the tag from a client's ID that was created by {@link #embedIn}. */
  public static NodeTag extractFrom(UUID clientId) {
    return new NodeTag(clientId.getMostSignificantBits());
  }

  /** Creates an ID for a client by replacing the first half of a random UUID with this tag. */
  public UUID embedIn(UUID randomId) {
    return new UUID(bits, randomId.getLeastSignificantBits());
  }

  /** Returns whether the member ID starts with this tag, as the UUIDs from {@link #embedIn} do. */
  public boolean isTagOf(String memberId) {
    return memberId.regionMatches(0, new UUID(bits, 0).toString(), 0, TEXT_LENGTH);
  }
}
