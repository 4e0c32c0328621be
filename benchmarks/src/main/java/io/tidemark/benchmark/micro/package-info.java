/**
 * JMH benchmarks of single pieces of the data path. A benchmark that needs package-private code is
 * in the package of that code, in this module. Start with {@code BatchBenchmark}.
 */
package io.tidemark.benchmark.micro;
