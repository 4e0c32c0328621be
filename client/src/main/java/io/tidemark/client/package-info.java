/**
 * The public API for producers, consumers, readers and administration, and the actors behind it.
 */
package io.tidemark.client;
