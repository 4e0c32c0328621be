/**
 * The parts of a consumer that do not depend on the public API: validated settings, the memory
 * limit for fetched records, and the bookkeeping for commits. {@code ConsumerActor} in {@code
 * io.tidemark.client} puts them to use. Start with {@code FetchMemoryLimiter}.
 */
package io.tidemark.client.internal.consumer;
