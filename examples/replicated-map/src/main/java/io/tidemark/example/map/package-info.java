/**
 * An example: a map of which each node builds its own copy from a topic. Start with {@code
 * ReplicatedMap}; {@code MapExample} runs it, and kills a node.
 */
package io.tidemark.example.map;
