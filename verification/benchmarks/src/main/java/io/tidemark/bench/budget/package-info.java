/**
 * Implements {@code bench budget}, a performance regression check that counts messages, flushes and
 * bytes instead of measuring time. {@code BudgetCommand} runs the workloads, {@code CostMeter}
 * counts their costs, and {@code CostBudget} compares the counts with the limits in {@code
 * budget.txt}.
 *
 * <p>To add a workload, implement {@code BudgetWorkload}, list it in {@code BudgetWorkloads}, and
 * add its limits to {@code budget.txt}.
 */
package io.tidemark.bench.budget;
