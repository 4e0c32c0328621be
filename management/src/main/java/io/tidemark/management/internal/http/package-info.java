/**
 * The dashboard's page and its HTTP API, which the command line uses too. The problems that they
 * show are found in {@code management.internal.status.diagnosis}. Start with {@code
 * DashboardRoutes}.
 */
package io.tidemark.management.internal.http;
