package io.tidemark.internal.protocol.metadata;

import io.tidemark.common.Acl;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Validates ACL entries. The controller and the handler of Kafka's admin requests share this class,
 * so that both reject the same entries.
 */
public final class AclRules {
  private static final int MAX_NAME_LENGTH = 255;
  private static final Pattern HOST = Pattern.compile("\\*|[0-9a-f.:]{3,39}");

  private AclRules() {}

  /** Returns an error message that says why the ACL is invalid, or null if it is valid. */
  public static @Nullable String validationErrorOf(Acl acl) {
    String name = acl.name();
    String principal = acl.principal();
    if (name.isEmpty() || Math.max(name.length(), principal.length()) > MAX_NAME_LENGTH) {
      return "the name and the principal of an ACL must have 1 to %s characters"
          .formatted(MAX_NAME_LENGTH);
    } else if (!principal.startsWith(Acl.USER) || principal.equals(Acl.USER)) {
      return "invalid principal '%s'; allowed: 'User:' and a name, or 'User:*'"
          .formatted(principal);
    } else if (!HOST.matcher(acl.host()).matches()) {
      return "invalid host '%.100s'; allowed: an IP address, or '*'".formatted(acl.host());
    } else if (acl.resource() == Acl.Resource.CLUSTER && !acl.covers(Acl.CLUSTER)) {
      return "invalid name '%s' for the cluster; allowed: '%s'".formatted(name, Acl.CLUSTER);
    }
    return null;
  }
}
