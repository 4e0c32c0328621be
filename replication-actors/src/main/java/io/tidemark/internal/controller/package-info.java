/**
 * The active controller as a pure core: it decides on brokers, topics, leaders and in-sync
 * replicas, and returns metadata records. The package {@code quorum} replicates these records, and
 * {@code metadata} applies them. Start with {@code ControllerCore} and {@code ActiveController},
 * which passes each request to the rules in the subpackages.
 */
package io.tidemark.internal.controller;
