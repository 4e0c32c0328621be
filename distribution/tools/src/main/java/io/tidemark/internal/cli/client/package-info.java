/**
 * Connects commands to the nodes' client ports, and implements {@code tidemark topics} and {@code
 * tidemark groups} on the client's admin API.
 */
package io.tidemark.internal.cli.client;
