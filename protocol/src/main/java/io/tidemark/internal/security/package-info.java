/**
 * Decides what a caller may do and use: authorization, quotas, and limits of connections and
 * memory. The handshakes that authenticate a caller are in {@code channel}. Start with {@code
 * RequestGate}.
 */
package io.tidemark.internal.security;
