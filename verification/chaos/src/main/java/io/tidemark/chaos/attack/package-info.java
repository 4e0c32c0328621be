/**
 * A hostile client, which sends extreme requests and broken frames to a local cluster. The command
 * that runs it is {@code chaos attack}. Start with {@code Attacker}.
 */
package io.tidemark.chaos.attack;
