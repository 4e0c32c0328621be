package io.tidemark.internal.security;

import io.tidemark.common.Acl;
import io.tidemark.internal.record.ProducerIds;
import java.nio.charset.StandardCharsets;
import java.util.zip.CRC32C;

/**
 * Identifies the sender of a request for authorization, quotas and the audit log. The sender is the
 * application in this process, another node, or an external client.
 *
 * @param principal the authenticated name; empty when there is none
 * @param host the sender's host; empty within this process
 */
public record Caller(Kind kind, String principal, String host) {

  /** The application that runs in this process. */
  public static final Caller APPLICATION = new Caller(Kind.APPLICATION, "", "");

  /** How a request reached this broker. */
  public enum Kind {
    /** From within the process. */
    APPLICATION,
    /** Through the actor system's transport or a data connection. Nodes may do everything. */
    NODE,
    /** Through a port for clients. */
    CLIENT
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
}
