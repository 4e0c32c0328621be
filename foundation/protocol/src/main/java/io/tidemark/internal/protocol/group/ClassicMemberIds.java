package io.tidemark.internal.protocol.group;

import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Creates and parses the member IDs of Kafka's classic consumer group protocol.
 *
 * <p>A static member (KIP-345) gets a new member ID when it restarts, but keeps its {@code
 * group.instance.id}. The member ID ends with that instance ID, so the coordinator can tell from
 * any request that two IDs belong to the same instance, and fence the older one.
 */
public final class ClassicMemberIds {
  /** The longest ID without an instance ID. It also limits the IDs of native members. */
  static final int MAX_LENGTH = 128;

  private static final char INSTANCE_SEPARATOR = '#';
  private static final int MAX_PREFIX_LENGTH = 64;

  private ClassicMemberIds() {}

  /**
   * Creates a member ID. As in Kafka, it begins with the client's ID, by which assignors sort the
   * members.
   *
   * @param instanceId null unless the member is static
   */
  public static String newMemberId(String clientId, UUID unique, @Nullable String instanceId) {
    String prefix = clientId.substring(0, Math.min(clientId.length(), MAX_PREFIX_LENGTH));
    return prefix.replaceAll("[^\\w.-]", "_")
        + "-"
        + unique
        + (instanceId == null ? "" : ofInstance(instanceId));
  }

  /**
   * Returns an ID that refers to a static member by its instance ID alone, and so stays valid
   * across restarts.
   */
  public static String ofInstance(String instanceId) {
    return INSTANCE_SEPARATOR + instanceId;
  }

  /**
   * Returns the member ID or, if a request has only an instance ID, the ID that refers to that
   * instance.
   */
  public static String memberOrInstanceId(String memberId, @Nullable String instanceId) {
    return memberId.isEmpty() && instanceId != null ? ofInstance(instanceId) : memberId;
  }

  /** Returns whether the ID consists only of an instance ID, as created by {@link #ofInstance}. */
  public static boolean isInstanceIdOnly(String memberId) {
    return memberId.indexOf(INSTANCE_SEPARATOR) == 0;
  }

  /** Returns the instance ID within a member ID, or null if the member is not static. */
  public static @Nullable String instanceIdOf(String memberId) {
    int separatorIndex = memberId.indexOf(INSTANCE_SEPARATOR);
    return separatorIndex < 0 ? null : memberId.substring(separatorIndex + 1);
  }

  /**
   * Returns the part of a member ID that stays the same when a static member restarts. For other
   * members, returns the whole ID.
   */
  public static String stablePartOf(String memberId) {
    return memberId.substring(Math.max(0, memberId.indexOf(INSTANCE_SEPARATOR)));
  }
}
