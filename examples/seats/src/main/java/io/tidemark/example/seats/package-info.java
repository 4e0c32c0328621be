/**
 * An example: a seat reservation as a replicated state machine. Start with {@code Show}; {@code
 * SeatsExample} runs it, and kills a node.
 */
package io.tidemark.example.seats;
