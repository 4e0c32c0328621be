/**
 * The local journal: a storage engine for Akka Persistence that keeps events and snapshots in files
 * on one node. It stores the logs of replicas and of the controller quorum, and applications can
 * use it for their own persistent actors.
 *
 * <p>In these packages, a <em>log</em> is the sequence of events of one persistence ID, an
 * <em>entry</em> is one serialized event, and a <em>segment</em> is one of the log's files. {@code
 * LocalStorage} opens the storage directory and connects the parts.
 *
 * <p>Read the packages in this order: {@code segment} (the file format), {@code log} (appending and
 * recovery), {@code commit} (group commit), {@code plugin} (the plugins for Akka Persistence), and
 * then {@code check} and {@code repair} (damaged files). {@code docs/internals/formats.md}
 * describes the files.
 */
package io.tidemark.internal.storage;
