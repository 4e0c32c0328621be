package io.tidemark.common;

import java.util.Comparator;
import java.util.Objects;
import java.util.stream.Stream;

/**
 * One access rule, as Kafka's {@code AclBinding} (KIP-11, KIP-290).
 *
 * @param principal {@code User:} and a name; {@code User:*} for everybody
 * @param host the client's IP address; {@code *} for all
 * @param name of the topic or group, or {@link #CLUSTER}; the literal {@code *} matches all names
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

  /** The beginning of each principal. */
  public static final String USER = "User:";

  /** The name of the resource {@link Resource#CLUSTER}, as Kafka's tools send it. */
  public static final String CLUSTER = "kafka-cluster";

  /** So many rules fit into one message, even with the longest names. */
  public static final int MAX_PER_MESSAGE = 100;

  private static final Comparator<Acl> ORDER =
      Comparator.comparing(Acl::principal)
          .thenComparing(Acl::resource)
          .thenComparing(Acl::name)
          .thenComparing(Acl::patternType)
          .thenComparing(Acl::operation)
          .thenComparing(Acl::host)
          .thenComparing(Acl::permission);

  /** Kafka's {@code AclOperation}. */
  public enum Operation {
    READ,
    WRITE,
    CREATE,
    DELETE,
    ALTER,
    DESCRIBE,
    CLUSTER_ACTION,
    IDEMPOTENT_WRITE,
    DESCRIBE_CONFIGS,
    ALTER_CONFIGS,
    /** In a rule: every operation. */
    ALL
  }

  /** Kafka's {@code ResourceType}. */
  public enum Resource {
    TOPIC,
    GROUP,
    CLUSTER,
    TRANSACTIONAL_ID
  }

  /** A rule that denies wins over all that allow. */
  public enum Permission {
    ALLOW,
    DENY
  }

  /** Whether a rule has the whole name of a resource, or its beginning. */
  public enum PatternType {
    LITERAL,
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

  /** The same rule for all resources whose names begin with its name. */
  public Acl prefixed() {
    return new Acl(permission, principal, host, operation, resource, PatternType.PREFIXED, name);
  }

  /** The same rule for clients at one IP address. */
  public Acl from(String address) {
    return new Acl(permission, principal, address, operation, resource, patternType, name);
  }

  /** Returns whether the rule is about a resource with this name. */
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
