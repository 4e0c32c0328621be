/** The Scala API of {@link io.tidemark.projection}, for Scala 2.13 and Scala 3. */
@NullMarked
package io.tidemark.projection.scaladsl;

import org.jspecify.annotations.NullMarked;
