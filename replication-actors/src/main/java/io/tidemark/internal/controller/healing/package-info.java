/**
 * Self-healing: the work that the active controller does without a request. It notices nodes that
 * have been down for too long, moves their replicas to other nodes, and replaces them as voters of
 * the controller quorum. It also rebalances replicas, for example after a node was added. Start
 * with {@code SelfHealing}.
 */
package io.tidemark.internal.controller.healing;
