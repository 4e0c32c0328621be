/**
 * Fixed works and their budgets, for {@code bench budget}. To add a work, implement {@code
 * BudgetWorkload}, list it in {@code BudgetWorkloads}, and add its lines to {@code budget.txt}.
 */
package io.tidemark.bench.budget;
