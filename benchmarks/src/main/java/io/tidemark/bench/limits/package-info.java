/** The parts of {@code bench limits}: large states, which must fit a small heap. */
package io.tidemark.bench.limits;
