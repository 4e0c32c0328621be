/**
 * JMH microbenchmarks of individual steps in producing, replicating and consuming records. Run them
 * with {@code verification/benchmarks/run micro}. Those that need package-private access are also
 * in this module, but in the package of the code that they measure.
 */
package io.tidemark.benchmark.micro;
