/**
 * The commands that operate a running cluster, such as {@code status}, {@code backup} and {@code
 * restore}. They send HTTP requests to the management port of one node. Start with {@code
 * StatusCommand} and {@code DashboardApiClient}.
 */
package io.tidemark.internal.cli.admin;
