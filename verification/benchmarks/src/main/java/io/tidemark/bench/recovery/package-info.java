/**
 * Benchmarks that inject one kind of failure, such as a killed node or a lost disk, and measure how
 * the cluster recovers. Start with {@code FailoverCommand}.
 */
package io.tidemark.bench.recovery;
