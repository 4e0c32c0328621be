/**
 * An executor and a timer that shorten the delays between actors on the data path. They know
 * nothing about logs or replication. Start with {@code TrampolineExecutor}.
 */
package io.tidemark.dispatch;
