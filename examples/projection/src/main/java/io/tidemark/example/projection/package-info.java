/**
 * An example: Akka Projection turns a topic of transfers into balances in a database. Start with
 * {@code Balances}; {@code ProjectionExample} runs it, and kills a node.
 */
package io.tidemark.example.projection;
