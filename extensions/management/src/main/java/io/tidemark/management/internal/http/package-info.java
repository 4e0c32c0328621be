/**
 * Serves the dashboard's web page and its JSON API, which the command line uses too.
 *
 * <p>{@code DashboardRouteProvider} adds the routes to Akka Management and decides whether a login
 * is required. {@code DashboardRoutes}, the best place to start, dispatches each request to a
 * handler such as {@code BackupRoutes} or {@code RecordSearch}, and audits changes.
 *
 * <p>Handlers often act with the node's own unrestricted permissions, so each must first check the
 * caller's ACLs through {@code ApiRequest}. The cluster's status comes from the package {@code
 * monitor}.
 */
package io.tidemark.management.internal.http;
