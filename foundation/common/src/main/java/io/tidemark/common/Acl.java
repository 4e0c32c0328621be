package io.tidemark.common;

import java.util.Comparator;
import java.util.Objects;
import java.util.stream.Stream;

/**
 * An access control rule, equivalent to Kafka's {@code AclBinding} (KIP-11, KIP-290). The cluster
 * validates a rule when it is added.
 *
 * <pre>{@code
 * Acl.allow("User:billing", Acl.Operation.READ, Acl.Resource.TOPIC, "orders-").prefixed();
 * }</pre>
 *
 * @param permission whether the rule allows or denies the operation
 * @param principal {@code User:} followed by a name, or {@code User:*} for everyone, with at most
 *     255 characters
 * @param host the client's IP address, or {@code *} for any address
 * @param operation the operation that the rule applies to
 * @param resource the kind of resource that the rule applies to
 * @param patternType whether {@code name} is a whole name or a prefix
 * @param name the resource's name with 1 to 255 characters, or {@link #CLUSTER} for the cluster.
 *     The literal name {@code *} matches all names
 */
public record Acl(
    Permission permission,
    String principal,
    String host,
    Operation operation,
    Resource resource,
    PatternType patternType,
    String name)
    implements Comparable<Acl> {
  /** Matches every user, host or name. */
  public static final String ANY = "*";

  /** The prefix of every principal. */
  public static final String USER = "User:";

  /** The name of the resource {@link Resource#CLUSTER}, as Kafka's tools send it. */
  public static final String CLUSTER = "kafka-cluster";

  /** The maximum number of rules that one request can create or delete. */
  public static final int MAX_PER_MESSAGE = 100;

  private static final Comparator<Acl> ORDER =
      Comparator.comparing(Acl::principal)
          .thenComparing(Acl::resource)
          .thenComparing(Acl::name)
          .thenComparing(Acl::patternType)
          .thenComparing(Acl::operation)
          .thenComparing(Acl::host)
          .thenComparing(Acl::permission);

  /** The operations that a rule can allow or deny, as in Kafka's {@code AclOperation}. */
  public enum Operation {
    /** Read a topic's records, or consume as a member of a group. */
    READ,
    /** Write records to a topic, or use a transactional ID. */
    WRITE,
    /** Create topics. */
    CREATE,
    /** Delete topics, records or groups. */
    DELETE,
    /** Change a resource, for example by adding partitions or access rules. */
    ALTER,
    /** See a resource and its metadata. */
    DESCRIBE,
    /** Kafka's operation for requests between brokers. */
    CLUSTER_ACTION,
    /** Kafka's cluster-wide operation for idempotent producers. */
    IDEMPOTENT_WRITE,
    /** Read a resource's settings. */
    DESCRIBE_CONFIGS,
    /** Change a resource's settings. */
    ALTER_CONFIGS,
    /** Matches every operation. */
    ALL
  }

  /** The kinds of resource that a rule can protect, as in Kafka's {@code ResourceType}. */
  public enum Resource {
    /** A topic, identified by its name. */
    TOPIC,
    /** A consumer group, identified by its group ID. */
    GROUP,
    /** The cluster as a whole, whose name is {@link Acl#CLUSTER}. */
    CLUSTER,
    /** The transactional ID of a producer. */
    TRANSACTIONAL_ID
  }

  /** The effect of a rule on the requests that it matches. */
  public enum Permission {
    /** Allows the operation, unless another rule denies it. */
    ALLOW,
    /** Denies the operation, even if other rules allow it. */
    DENY
  }

  /** Determines how a rule's name is compared with a resource's name. */
  public enum PatternType {
    /** The names must be equal, unless the rule's name is {@code *}. */
    LITERAL,
    /** The resource's name must start with the rule's name. */
    PREFIXED
  }

  /** Rejects null components. */
  public Acl {
    Stream.of(permission, principal, host, operation, resource, patternType, name)
        .forEach(it -> Objects.requireNonNull(it, "a component of an ACL is null"));
  }

  /** Allows an operation on the resource with this name, from all hosts. */
  public static Acl allow(String principal, Operation operation, Resource resource, String name) {
    return new Acl(
        Permission.ALLOW, principal, ANY, operation, resource, PatternType.LITERAL, name);
  }

  /** Denies an operation on the resource with this name, from all hosts. */
  public static Acl deny(String principal, Operation operation, Resource resource, String name) {
    return new Acl(Permission.DENY, principal, ANY, operation, resource, PatternType.LITERAL, name);
  }

  /** Returns a copy that applies to all resources whose names start with this rule's name. */
  public Acl prefixed() {
    return new Acl(permission, principal, host, operation, resource, PatternType.PREFIXED, name);
  }

  /** Returns a copy that applies only to clients at the given IP address. */
  public Acl from(String address) {
    return new Acl(permission, principal, address, operation, resource, patternType, name);
  }

  /** Returns whether the rule's name or prefix matches a resource with this name. */
  public boolean covers(String resourceName) {
    return patternType == PatternType.PREFIXED
        ? resourceName.startsWith(name)
        : name.equals(ANY) || name.equals(resourceName);
  }

  @Override
  public int compareTo(Acl other) {
    return ORDER.compare(this, other);
  }
}
