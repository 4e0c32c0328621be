/**
 * A small application with sharded, persistent entities, and the load for it. {@code bench
 * entities} runs it, and checks the result. Start with {@code AccountsExtension}.
 */
package io.tidemark.bench.accounts;
