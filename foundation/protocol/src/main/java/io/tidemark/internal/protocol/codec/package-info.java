/**
 * Encodes the records of the internal logs, such as the metadata log, as CBOR. Decoding rejects a
 * missing field unless the field is marked as added by a later release. Start with {@code
 * CborCodec}.
 */
package io.tidemark.internal.protocol.codec;
