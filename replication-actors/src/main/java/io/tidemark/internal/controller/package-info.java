/**
 * The active controller, which makes all decisions about the cluster's metadata: brokers, topics,
 * partition leaders and in-sync replicas. It runs on the leader of the controller quorum, and
 * returns its decisions as metadata records. The package {@code quorum} replicates these records,
 * and {@code metadata} applies them on every node.
 *
 * <p>Start with {@code ControllerCore} and {@code ActiveController}, which passes each request to
 * the rules in the subpackages {@code node}, {@code topic}, {@code partition}, {@code config} and
 * {@code recovery}. These rules share the types in {@code decision}. The subpackages {@code
 * healing} and {@code placement} decide where replicas live. {@code member} connects the controller
 * to the quorum, and {@code actor} performs the I/O for both.
 */
package io.tidemark.internal.controller;
