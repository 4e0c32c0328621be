/**
 * Lets different releases of Tidemark run in one cluster during a rolling upgrade. All nodes use
 * the disk and network formats of one cluster-wide version, the feature level (KIP-778). Start with
 * {@code FeatureLevel}.
 */
package io.tidemark.internal.version;
