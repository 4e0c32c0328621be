/**
 * The clients that work while {@code bin/tidemark chaos} injects faults. Each records the responses
 * that it gets, and checks at the end that no guarantee was violated. To add a workload, implement
 * {@code ChaosWorkload} and list it in {@code ChaosWorkloads}.
 */
package io.tidemark.chaos.workload;
