/**
 * Benchmarks that inject one kind of failure, such as a killed node, a lost disk or a corrupted
 * file, and measure how the cluster recovers. Start with {@code FailoverCommand}.
 */
package io.tidemark.bench.recovery;
