/**
 * An example: an event-sourced account that uses Tidemark's journal on one node, without
 * replication. Start with {@code AccountExample}.
 */
package io.tidemark.example;
