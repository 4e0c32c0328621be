package io.tidemark.protocol;

import java.util.UUID;

/**
 * IDs for Kafka's clients in groups. An ID shows the kind of its member, so that any broker can
 * pass its requests on, also after a restart.
 */
public final class MemberIds {
  private static final String STATIC = "static-";
  private static final String OPAQUE = "opaque-";
  private static final char INSTANCE = '#';

  private MemberIds() {}

  /** A static member (KIP-345), whichever process it currently is. */
  public static String ofInstance(String instanceId) {
    return STATIC + instanceId;
  }

  /**
   * A member of a group with opaque assignments.
   *
   * @param instanceId null unless it is static
   */
  public static String opaque(UUID unique, String instanceId) {
    return OPAQUE + unique + (instanceId == null ? "" : INSTANCE + instanceId);
  }

  public static boolean isOpaque(String memberId) {
    return memberId.startsWith(OPAQUE);
  }

  /** Null for a member that is not static. */
  public static String instanceOf(String memberId) {
    if (memberId.startsWith(STATIC)) {
      return memberId.substring(STATIC.length());
    }
    int at = isOpaque(memberId) ? memberId.indexOf(INSTANCE) : -1;
    return at < 0 ? null : memberId.substring(at + 1);
  }
}
