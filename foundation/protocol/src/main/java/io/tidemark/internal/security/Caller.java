package io.tidemark.internal.security;

import io.tidemark.common.Acl;
import io.tidemark.internal.protocol.controller.ControllerRequest;
import io.tidemark.internal.record.ProducerIds;
import java.nio.charset.StandardCharsets;
import java.util.Objects;
import java.util.function.BooleanSupplier;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * Identifies the sender of a request for authorization, quotas and the audit log. The sender is the
 * application in this process, another node, or an external client.
 *
 * @param principal the authenticated name; empty when there is none
 * @param host the sender's host; empty within this process
 * @param isWaiting tells on any thread whether the sender still waits for this request. A sender
 *     that has given up may have sent its change elsewhere, so this copy must not begin any more.
 *     This is not part of the sender's identity
 */
public record Caller(Kind kind, String principal, String host, BooleanSupplier isWaiting) {

  /** The application that runs in this process. */
  public static final Caller APPLICATION = new Caller(Kind.APPLICATION, "", "");

  /** How a request reached this broker. */
  public enum Kind {
    /** From within the process. */
    APPLICATION,
    /** Through a connection between nodes. Nodes may do everything. */
    NODE,
    /** Through a port for clients. */
    CLIENT
  }

  /** Creates a caller that waits for each response for as long as it takes. */
  public Caller(Kind kind, String principal, String host) {
    this(kind, principal, host, () -> true);
  }

  /** Returns a copy that waits for its response while the condition holds. */
  public Caller waitingWhile(BooleanSupplier condition) {
    return new Caller(kind, principal, host, condition);
  }

  /**
   * Returns a copy for a native client's request that has just arrived. Such a client soon sends a
   * change to another broker, except for a change of the voters.
   */
  public Caller waitingAsNativeClient(ControllerRequest request) {
    if (request instanceof ControllerRequest.AddVoter
        || request instanceof ControllerRequest.RemoveVoter) {
      return this;
    }
    long arrivedAtNanos = System.nanoTime();
    return waitingWhile(
        () -> System.nanoTime() - arrivedAtNanos < ControllerRequest.Change.RETRY_AFTER.toNanos());
  }

  /** Returns the caller for a request from another actor system at the given host. */
  public static Caller node(String host) {
    return new Caller(Kind.NODE, "", host);
  }

  /**
   * Returns the hash that represents the principal in its producer IDs and in the coordinators'
   * limits per principal. The hash is stored, so this function must never change.
   */
  public int principalHash() {
    if (kind != Kind.CLIENT || principal.equals("ANONYMOUS")) {
      return ProducerIds.NO_PRINCIPAL;
    }
    CRC32C hash = new CRC32C();
    hash.update(principal.getBytes(StandardCharsets.UTF_8));
    return 1 + (int) (hash.getValue() % ProducerIds.MAX_PRINCIPAL);
  }

  /** Returns the principal with the prefix {@code User:}, as ACLs and quotas name it. */
  public String user() {
    return Acl.USER + principal;
  }

  @Override
  public boolean equals(@Nullable Object other) {
    return other instanceof Caller caller
        && kind == caller.kind
        && principal.equals(caller.principal)
        && host.equals(caller.host);
  }

  @Override
  public int hashCode() {
    return Objects.hash(kind, principal, host);
  }

  @Override
  public String toString() {
    return "Caller[kind=%s, principal=%s, host=%s]".formatted(kind, principal, host);
  }
}
