/** Declares the Akka extensions in which Tidemark keeps what exists once in each actor system. */
package io.tidemark.internal.extension;
