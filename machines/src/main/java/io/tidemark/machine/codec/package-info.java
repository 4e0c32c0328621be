/**
 * The bytes of a machine's values. A value comes back as it was, or is refused. Start to read at
 * {@code ValueCodec}. Not for applications.
 */
package io.tidemark.machine.codec;
