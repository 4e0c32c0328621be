/**
 * Tests that drive a simulated cluster through a scripted sequence of events, such as the scenarios
 * of docs/internals/modules.md. Start with {@code PartitionTransactionsTest} and its fixture {@code
 * TransactionScenario}.
 */
package io.tidemark.simulation.scenario;
