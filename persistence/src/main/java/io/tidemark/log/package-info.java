/**
 * The log of one replica as events in the journal, with its offsets, leader epochs, producers and
 * transactions. A rule for which records a log keeps, such as compaction, belongs here; {@code
 * replica} decides when to apply it, and {@code journal} owns the files. Start with {@code
 * LogState} and {@code PartitionLog}.
 */
package io.tidemark.log;
