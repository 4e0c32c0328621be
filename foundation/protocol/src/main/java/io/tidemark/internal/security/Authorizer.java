package io.tidemark.internal.security;

import io.tidemark.internal.protocol.RequiredPermission;

/**
 * Decides whether a caller is authorized for a request. A broker calls it on many threads while
 * handling requests, so an implementation must be thread-safe and fast, and must not block.
 */
@FunctionalInterface
public interface Authorizer {

  /** Allows everything to everyone. */
  Authorizer ALLOW_ALL = (caller, permission) -> true;

  boolean allows(Caller caller, RequiredPermission permission);

  /** Returns false if the access rules in the metadata have no effect on this node. */
  default boolean enforcesAcls() {
    return true;
  }
}
