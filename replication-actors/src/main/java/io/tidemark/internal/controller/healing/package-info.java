/**
 * Self-healing: the work that the active controller does without a request. It notices nodes that
 * have been down for too long, and moves their replicas and quorum votes to other nodes. Start with
 * {@code SelfHealing}.
 */
package io.tidemark.internal.controller.healing;
