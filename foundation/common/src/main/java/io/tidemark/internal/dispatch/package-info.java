/**
 * Executors and timers for the cases in which Akka's defaults are too slow or too easily blocked.
 * They know nothing about logs or replication.
 *
 * <p>{@code TrampolineExecutor} reduces latency by running a chain of actors on one thread. {@code
 * ElasticThreadPool}, which {@code ApplicationDispatcher} makes available to actors, runs
 * application code and adds threads when that code blocks. {@code PreciseTimer} serves delays that
 * are shorter than a tick of Akka's scheduler. {@code ForeignStages} keeps callbacks off the common
 * pool.
 */
package io.tidemark.internal.dispatch;
