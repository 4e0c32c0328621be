/**
 * Contains the client logic for state machines and the replicated journal, without actors, clocks
 * or I/O. Start with {@code SessionCore}, which routes each {@code SessionOperation} to its
 * partition.
 *
 * <p>There, a {@code CommandQueue} numbers commands within a session so that a retry is not applied
 * twice, and a {@code ReadQueue} batches queries. Both send through a {@code
 * PartitionRequestSender}, and ask {@code AdmissionControl} which operations to reject under
 * overload.
 */
package io.tidemark.client.internal.core.session;
