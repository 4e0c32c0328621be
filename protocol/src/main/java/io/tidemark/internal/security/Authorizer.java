package io.tidemark.internal.security;

import io.tidemark.internal.protocol.RequiredPermission;

/**
 * Decides whether a caller is authorized for a request. Any thread calls it for every request, so
 * it must be fast and must not block.
 */
@FunctionalInterface
public interface Authorizer {

  /** Allows everything to everyone. */
  Authorizer ALL = (caller, access) -> true;

  boolean allows(Caller caller, RequiredPermission access);
}
