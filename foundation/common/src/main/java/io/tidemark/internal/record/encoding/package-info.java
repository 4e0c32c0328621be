/**
 * Building blocks of the binary formats: variable-length integers, checksums, reusable arrays, and
 * length-prefixed fields to which a later release can add. They know nothing about record batches,
 * so other formats use them too. Start with {@code ExtensibleFields}.
 */
package io.tidemark.internal.record.encoding;
