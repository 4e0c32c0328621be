package io.tidemark.internal.broker.access;

import io.tidemark.common.Acl.Operation;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.protocol.RequiredPermission;
import io.tidemark.internal.security.Authorizer;
import io.tidemark.internal.security.Caller;
import io.tidemark.internal.security.SecuritySettings;
import java.util.function.Supplier;

/**
 * Decides whether a caller may perform an operation, using the Kafka-style access control lists
 * (ACLs) in the cluster's metadata. Only external clients are checked: the application that embeds
 * this node, and the cluster's other nodes, may do everything.
 *
 * <p>The ACLs are skipped for super users and while authorization is disabled. Even then, a client
 * may never perform an operation that is reserved for nodes, such as fetching as a follower.
 */
public final class AclAuthorizer implements Authorizer {
  private final SecuritySettings settings;
  private final Supplier<MetadataImage> image;

  public AclAuthorizer(SecuritySettings settings, Supplier<MetadataImage> image) {
    this.settings = settings;
    this.image = image;
  }

  @Override
  public boolean enforcesAcls() {
    return settings.authorization();
  }

  @Override
  public boolean allows(Caller caller, RequiredPermission access) {
    if (caller.kind() != Caller.Kind.CLIENT || access.equals(RequiredPermission.NONE)) {
      return true;
    }
    if (access.operation() == Operation.CLUSTER_ACTION) {
      // No ACL can grant this to a client. By fetching as a follower, it could acknowledge records
      // that no follower has.
      return false;
    }
    return !settings.authorization()
        || settings.superUsers().contains(caller.user())
        || image.get().acls().allows(caller.user(), caller.host(), access);
  }
}
