/**
 * The nodes of {@code bin/tidemark chaos --core-only}, which have only Tidemark's core on their
 * class path and only {@code tidemark-node.conf}.
 */
package io.tidemark.chaos.coreonly;
