/**
 * Monitoring for an application that embeds Tidemark.
 *
 * <p>With this module on the class path, Akka Management serves Tidemark's health checks and
 * dashboard. {@link TidemarkManagement} opens the management port with connection limits, and
 * {@link TidemarkDashboard} lets you serve the dashboard behind your own login instead. {@link
 * TidemarkMetrics} reports to Micrometer, and {@link TidemarkTracing} propagates OpenTelemetry
 * traces through topics.
 */
@NullMarked
package io.tidemark.management;

import org.jspecify.annotations.NullMarked;
