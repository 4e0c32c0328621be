/**
 * A small application with sharded entities, and the load for it. {@code bench entities-failover}
 * runs it, and checks the result. Start with {@code Accounts}.
 */
package io.tidemark.bench.accounts;
