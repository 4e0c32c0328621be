/**
 * Executors and a timer. {@code TrampolineExecutor} shortens the delays between actors on the data
 * path, and {@code ElasticThreadPool} runs the application's code. They know nothing about logs or
 * replication.
 */
package io.tidemark.internal.dispatch;
