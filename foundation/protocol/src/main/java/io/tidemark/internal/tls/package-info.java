/**
 * Reads TLS keys and certificates from PEM files, as cert-manager writes them, and reloads them
 * when they change. Start with {@link PemSslEngineProvider}, which gives them to Akka's remoting
 * and to Tidemark's own ports.
 */
package io.tidemark.internal.tls;
