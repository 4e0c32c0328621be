/**
 * The JMH settings that all microbenchmarks share. They have a package of their own, because some
 * benchmarks lie in packages of the product.
 */
package io.tidemark.benchmark.jmh;
