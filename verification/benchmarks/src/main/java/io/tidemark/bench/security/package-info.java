/**
 * Creates throwaway secrets and certificates, so that benchmarks and system tests can run a local
 * cluster with authentication or TLS. This package is part of the unpublished benchmarks because it
 * needs Bouncy Castle, which must not become a dependency of the library.
 *
 * <p>Start with {@link io.tidemark.bench.security.ClusterSecurity}.
 */
package io.tidemark.bench.security;
