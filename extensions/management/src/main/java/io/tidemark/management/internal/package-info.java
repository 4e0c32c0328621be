/**
 * Contains the liveness and readiness checks for Akka Management, and the code that carries an
 * OpenTelemetry trace in a record's headers. The subpackages implement the dashboard and the
 * metrics.
 */
package io.tidemark.management.internal;
