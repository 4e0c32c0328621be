/**
 * Producers, consumers, readers and administration, with the actors behind them. Start at {@link
 * io.tidemark.client.TidemarkClient}.
 */
@NullMarked
package io.tidemark.client;

import org.jspecify.annotations.NullMarked;
