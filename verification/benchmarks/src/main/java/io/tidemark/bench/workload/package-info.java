/**
 * The producers and consumers that put load on topics during a benchmark, and the checks that no
 * acknowledged record was lost. Start with {@code RecordWriter}.
 */
package io.tidemark.bench.workload;
