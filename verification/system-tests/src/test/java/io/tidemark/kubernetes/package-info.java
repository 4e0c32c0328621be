/**
 * Runs the Kubernetes example without Kubernetes. Each pod is a process in its own network
 * namespace, and the classes of this package play the parts of Kubernetes that an application
 * notices: the StatefulSet controller, the kubelet, the DNS server and the service. They take their
 * instructions from the example's manifests. Start with {@code KubernetesTest}.
 */
package io.tidemark.kubernetes;
