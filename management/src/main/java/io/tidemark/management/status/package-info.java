/**
 * The state of a cluster as values, and the pure rules that find its problems. The reports are
 * collected in {@code management.watch}. Start with {@code ClusterView} and {@code Diagnosis}.
 */
package io.tidemark.management.status;
