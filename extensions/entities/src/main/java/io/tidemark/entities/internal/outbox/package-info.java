/**
 * The parts of the transactional outbox, which publishes stored events as messages in topics. They
 * read the events of entities or state machines, retry those that fail, validate the messages, and
 * keep compaction away from unpublished events. Start at {@code OutboxLog}.
 */
package io.tidemark.entities.internal.outbox;
