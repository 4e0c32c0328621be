/** Defines the names of the loggers that operators configure on a node. */
package io.tidemark.internal.logging;
