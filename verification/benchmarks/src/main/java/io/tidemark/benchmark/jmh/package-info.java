/**
 * The JMH settings that all microbenchmarks share. They have their own package because
 * microbenchmarks that need package-private access are declared in the library's packages.
 */
package io.tidemark.benchmark.jmh;
