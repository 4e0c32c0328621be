/**
 * The records of the metadata log, and the values that describe nodes, topics, backups and
 * restores. The controller writes these records, and each broker applies them in order to learn the
 * state of the cluster. Start with {@code MetadataRecord}.
 */
package io.tidemark.internal.protocol.metadata;
