/** The time that most nodes agree on. Use it for each step by the wall clock that is final. */
package io.tidemark.internal.clock;
