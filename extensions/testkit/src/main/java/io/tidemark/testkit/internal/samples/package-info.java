/**
 * Detects missing schema changes by reading the serialized values of earlier releases with the
 * current code. {@link SampleRecorder} collects values while a test runs, {@link SampleFile} keeps
 * them between releases, and {@link SampleReader} checks them.
 */
package io.tidemark.testkit.internal.samples;
