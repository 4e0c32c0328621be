/**
 * Finds a cluster's problems, such as a full disk, and says what an operator should do about each.
 * These classes do no I/O. Their input is a {@code ClusterView}, which holds the metadata and the
 * nodes' status reports. The dashboard and {@code tidemark status} show the result, a {@code
 * ClusterStatusReport}. Start with {@code ClusterDiagnosis}.
 */
package io.tidemark.management.internal.status.diagnosis;
