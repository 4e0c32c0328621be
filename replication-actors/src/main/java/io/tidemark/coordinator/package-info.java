/**
 * State machines whose log is a partition of an internal topic, and the pure runtime that they
 * share.
 */
package io.tidemark.coordinator;
