package io.tidemark.internal.metadata;

import io.tidemark.common.Acl;
import io.tidemark.common.Acl.Operation;
import io.tidemark.common.Acl.Permission;
import io.tidemark.common.Acl.Resource;
import io.tidemark.internal.protocol.RequiredPermission;
import io.tidemark.internal.security.ReservedResources;
import io.tidemark.internal.text.HostAddresses;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.pcollections.PSortedSet;
import org.pcollections.TreePSet;

/**
 * An immutable view of the cluster's ACLs, which each node uses to authorize clients' requests. As
 * in Kafka, access is granted if some rule allows it and no rule denies it. As an exception, a rule
 * for all topics does not allow writes to the topics of Tidemark's locks and scheduled jobs.
 */
public final class AclsImage {
  static final AclsImage NONE = new AclsImage(TreePSet.empty());

  private static final String WILDCARD_PRINCIPAL = Acl.USER + Acl.ANY;
  private static final Map<Operation, Set<Operation>> IMPLIED_BY =
      Map.of(
          Operation.DESCRIBE,
          Set.of(Operation.READ, Operation.WRITE, Operation.DELETE, Operation.ALTER),
          Operation.DESCRIBE_CONFIGS,
          Set.of(Operation.ALTER_CONFIGS));

  /**
   * The key under which a rule is indexed.
   *
   * @param name the resource's name, or {@link Acl#ANY} for a rule that can match more than one
   *     name
   */
  private record Key(String principal, Resource resource, String name) {
    static Key of(Acl acl) {
      boolean isLiteral = acl.patternType() == Acl.PatternType.LITERAL;
      return new Key(acl.principal(), acl.resource(), isLiteral ? acl.name() : Acl.ANY);
    }
  }

  private final PSortedSet<Acl> all;

  /**
   * Null until the first check needs it. Threads that race to build it get equal results, and the
   * unmodifiable wrapper publishes the contents safely through its final field (JLS 17.5).
   */
  private @Nullable Map<Key, List<Acl>> index;

  private AclsImage(PSortedSet<Acl> all) {
    this.all = all;
  }

  /** Returns all rules in their natural order. */
  public NavigableSet<Acl> all() {
    return all;
  }

  AclsImage plus(Acl acl) {
    return new AclsImage(all.plus(acl));
  }

  AclsImage minus(Acl acl) {
    return new AclsImage(all.minus(acl));
  }

  /**
   * Looks up rules in an index, so that a check need not scan them all. The index is built again
   * after a change, which is rare. Persistent collections would avoid that, but they allocate
   * objects for each lookup and each rule, and one request can name thousands of resources.
   */
  private List<Acl> rulesFor(Key key) {
    Map<Key, List<Acl>> rulesByKey = index;
    if (rulesByKey == null) {
      rulesByKey =
          Collections.unmodifiableMap(all.stream().collect(Collectors.groupingBy(Key::of)));
      index = rulesByKey;
    }
    return rulesByKey.getOrDefault(key, Collections.emptyList());
  }

  /**
   * Returns whether a rule allows the access, and none denies it.
   *
   * @param principal the user's name, including the prefix {@link Acl#USER}
   */
  public boolean allows(String principal, String host, RequiredPermission access) {
    if (allowsOnResource(principal, host, access)) {
      return true;
    }
    return switch (access.operation()) {
      case CREATE ->
          allowsOnResource(principal, host, RequiredPermission.cluster(Operation.CREATE));
      case IDEMPOTENT_WRITE -> allowsWriteToAnyTopic(principal, host);
      default -> false;
    };
  }

  /**
   * Returns whether the client may write to at least one topic, which entitles it to a producer ID
   * (KIP-679).
   */
  private boolean allowsWriteToAnyTopic(String principal, String host) {
    return all.stream()
        .filter(
            acl -> acl.principal().equals(principal) || acl.principal().equals(WILDCARD_PRINCIPAL))
        .filter(acl -> acl.resource() == Resource.TOPIC)
        // Test a prefix rule with the prefix plus "*". No topic has such a name, so a rule that
        // denies one particular topic cannot match it.
        .map(
            acl ->
                acl.patternType() == Acl.PatternType.PREFIXED ? acl.name() + Acl.ANY : acl.name())
        .anyMatch(
            topic ->
                allowsOnResource(
                    principal, host, RequiredPermission.topic(Operation.WRITE, topic)));
  }

  /**
   * Returns whether the rules for the requested resource allow the access. It ignores permissions
   * on other resources that would also suffice, such as CREATE on the cluster.
   */
  private boolean allowsOnResource(String principal, String host, RequiredPermission access) {
    String name = access.resource() == Resource.CLUSTER ? Acl.CLUSTER : access.name();
    if (name == null || name.isEmpty()) {
      return false;
    }
    Key[] keys = {
      new Key(principal, access.resource(), name),
      new Key(principal, access.resource(), Acl.ANY),
      new Key(WILDCARD_PRINCIPAL, access.resource(), name),
      new Key(WILDCARD_PRINCIPAL, access.resource(), Acl.ANY)
    };
    boolean allowed = false;
    for (Key key : keys) {
      for (Acl acl : rulesFor(key)) {
        if (acl.covers(name) && applies(acl, host, access.operation())) {
          if (acl.permission() == Permission.DENY) {
            return false;
          }
          allowed |= ReservedResources.isGrantableBy(acl, access);
        }
      }
    }
    return allowed;
  }

  /**
   * Returns whether the rule matches the client's host and the operation. As in Kafka, allowing an
   * operation such as READ also allows DESCRIBE.
   */
  private static boolean applies(Acl acl, String host, Operation operation) {
    boolean isImplied =
        acl.permission() == Permission.ALLOW
            && IMPLIED_BY.getOrDefault(operation, Set.of()).contains(acl.operation());
    return (acl.host().equals(Acl.ANY) || HostAddresses.canonical(acl.host()).equals(host))
        && (acl.operation() == operation || acl.operation() == Operation.ALL || isImplied);
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof AclsImage that && all.equals(that.all);
  }

  @Override
  public int hashCode() {
    return all.hashCode();
  }

  @Override
  public String toString() {
    return all.toString();
  }
}
