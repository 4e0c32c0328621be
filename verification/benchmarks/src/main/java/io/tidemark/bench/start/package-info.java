/**
 * The benchmark that compares the start of a new node with that of an Akka application without
 * Tidemark. Start with {@code StartCommand}.
 */
package io.tidemark.bench.start;
