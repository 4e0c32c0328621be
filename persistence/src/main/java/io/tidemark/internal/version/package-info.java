/**
 * Versions of Tidemark, and the feature levels that let two of them run in one cluster (KIP-778).
 * Start with {@code FeatureLevel}.
 */
package io.tidemark.internal.version;
