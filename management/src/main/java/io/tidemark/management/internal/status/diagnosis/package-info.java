/**
 * The pure rules that find a cluster's problems in a {@code ClusterView}, and say what an operator
 * should do about each. The dashboard and {@code tidemark status} show the result, a {@code
 * ClusterStatusReport}. Start with {@code ClusterDiagnosis}.
 */
package io.tidemark.management.internal.status.diagnosis;
