/**
 * Generates state machine commands inside the nodes' own processes, as an embedded application
 * would. The SOFAJRaft benchmark compiles this package too, so that both systems get the same load.
 * It therefore must not depend on Tidemark. Start with {@code Callers}.
 */
package io.tidemark.bench.callers;
