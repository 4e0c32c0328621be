/**
 * The dashboard's page and its HTTP API, which are not part of the Java API. The diagnosis that
 * they show is made in {@code management.status}. Start with {@code DashboardRoutes}.
 */
package io.tidemark.management.http;
