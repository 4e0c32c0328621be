/**
 * The active controller as a pure core: it decides on brokers, topics, leaders and in-sync
 * replicas, and returns metadata records. {@code quorum} replicates these records, and {@code
 * metadata} applies them. Start with {@code ControllerCore} and {@code ActiveController}.
 */
package io.tidemark.controller;
