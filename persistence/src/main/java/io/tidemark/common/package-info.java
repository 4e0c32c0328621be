/** Values that both applications and the protocol use. They are part of the public API. */
package io.tidemark.common;
