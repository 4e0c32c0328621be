/**
 * Defines the data model of the replicated journal, which stores Akka Persistence entities in a
 * Tidemark topic.
 *
 * <p>An entity's events, snapshots and durable state each form a <em>stream</em> of records with
 * one key ({@code StreamId}). Each record links to the previous one. Replicas keep each stream's
 * <em>head</em>, its highest sequence number and last offset, in memory, so a recovery can
 * <em>walk</em> backwards along the links without reading other entities' records. Queries across
 * entities instead <em>scan</em> a partition forwards ({@code ScanRequest}). A <em>purge</em>
 * erases all streams of an entity.
 *
 * <p>Start at {@code JournalPartitions}, the interface between the callers in the subpackage {@code
 * store} and the replicas in {@code state}. None of these packages uses Akka, a clock or I/O
 * directly, so the simulator can run them.
 */
package io.tidemark.internal.entityjournal;
