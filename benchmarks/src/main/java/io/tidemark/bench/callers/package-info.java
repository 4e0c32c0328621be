/**
 * Callers on the nodes, and their orders. JRaft's benchmark compiles this package too, so that both
 * get the same work. So it uses nothing of Tidemark.
 */
package io.tidemark.bench.callers;
