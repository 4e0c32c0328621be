/**
 * What all parts of a node share: the validated settings, the latest cluster metadata, and the
 * detection of crashed peers. The parts themselves are in the subpackages. Start at {@code Node} in
 * the subpackage {@code node}, which creates and connects them.
 */
package io.tidemark.cluster.internal;
