/**
 * The JSON formats of objects, collections and class hierarchies. Each format reads and writes one
 * declared type in one schema version, which lets old and new releases share a log. Start with
 * {@code JsonFormatResolver}, which chooses the format for a type.
 *
 * <p>{@code ObjectFormat}, {@code ContainerFormat} and {@code PolymorphicFormat} cover ordinary
 * classes, and {@code JsonFormatRunner} applies a format to bytes. JSON from clients (callers) is
 * untrusted, so it cannot name arbitrary classes and is subject to {@code CallerValueLimits}.
 */
package io.tidemark.machines.internal.codec.json;
