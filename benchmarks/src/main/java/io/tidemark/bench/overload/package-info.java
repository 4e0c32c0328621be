/** The application of {@code bench overload}. */
package io.tidemark.bench.overload;
