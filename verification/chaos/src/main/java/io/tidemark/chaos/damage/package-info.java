/**
 * Implements {@code chaos damage}, which flips bits in the log files of running nodes, and checks
 * that the nodes repair these files without clients noticing. Start with {@code
 * DamageRepairCommand}.
 */
package io.tidemark.chaos.damage;
