/**
 * Contains what all parts of a node share: the validated settings, the latest cluster metadata, and
 * the detection of crashed peers. Start at {@code Node} in the subpackage {@code node}, which
 * creates and connects the parts.
 *
 * <p>{@code join} forms the Akka cluster, and {@code replica} runs the partition replicas. {@code
 * hosting} runs state machines and journals on top of those replicas.
 */
package io.tidemark.cluster.internal;
