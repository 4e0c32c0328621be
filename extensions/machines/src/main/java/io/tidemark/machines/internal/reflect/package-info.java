/**
 * Walks through an application's Java and Scala objects by reflection. {@code StateFingerprint}
 * hashes a state, so that a replica notices when it computes a different state than the leader did.
 * {@code HeapSizeEstimator} estimates how much memory a state takes. The fingerprint and the codec
 * read an object's fields with a {@code FieldLoop}.
 */
package io.tidemark.machines.internal.reflect;
