/**
 * Decides what a caller may do on a broker, and how many resources it may use. Authentication
 * happens earlier, in {@code channel.handshake}.
 *
 * <p>Start with {@code RequestGate}, which validates each request, asks the {@code Authorizer}, and
 * writes the {@code AuditLog}. The ports use {@code ConnectionLimits}, {@code ClientMemoryLimiter}
 * and {@code ClientQuotas} to keep one client from overloading the node. {@code SecuritySettings}
 * reads the configuration.
 */
package io.tidemark.internal.security;
