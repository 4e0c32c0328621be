package io.tidemark.security;

import io.tidemark.common.Acl;

/**
 * The sender of a request.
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

  /** A caller in another actor system. */
  public static Caller node(String host) {
    return new Caller(Kind.NODE, "", host);
  }

  /** The principal as ACLs and quotas name it. */
  public String user() {
    return Acl.USER + principal;
  }
}
