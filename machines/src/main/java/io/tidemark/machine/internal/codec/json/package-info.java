/**
 * The JSON formats of objects, collections and class hierarchies. Each format reads and writes one
 * declared type in one schema version, which lets old and new releases share a log. Start with
 * {@code JsonFormatResolver}, which chooses the format for a type.
 */
package io.tidemark.machine.internal.codec.json;
