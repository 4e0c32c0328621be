/**
 * Fixed works and their budgets, for {@code bench budget}. To add a work, implement {@code Work},
 * list it in {@code Works}, and add its lines to {@code budget.txt}.
 */
package io.tidemark.bench.budget;
