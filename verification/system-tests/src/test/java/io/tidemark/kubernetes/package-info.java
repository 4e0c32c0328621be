/**
 * Checks what the Kubernetes guide says about Akka itself. The example's own tests run on a real
 * cluster, and are in the folder {@code verification/kubernetes}.
 */
package io.tidemark.kubernetes;
