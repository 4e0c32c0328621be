/**
 * Implements {@code tidemark produce} and {@code tidemark consume}, which convert between lines of
 * text and records.
 */
package io.tidemark.internal.cli.records;
