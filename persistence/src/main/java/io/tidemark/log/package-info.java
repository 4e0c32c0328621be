/**
 * The log of one replica as events in the journal, with its offsets, leader epochs, producers and
 * transactions. The package {@code compaction} chooses the records that a log keeps; {@code
 * replica} decides when, and {@code journal} owns the files. Start with {@code LogState} and {@code
 * PartitionLog}.
 */
package io.tidemark.log;
