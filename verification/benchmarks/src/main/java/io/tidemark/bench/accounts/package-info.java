/**
 * A small application of sharded, persistent bank accounts, with which {@code bench entities} and
 * {@code bin/tidemark chaos} test entity failover. {@code AccountsExtension} hosts the accounts on
 * each node. {@code AccountLoad} runs in the client, sends deposits and checks the replies.
 */
package io.tidemark.bench.accounts;
