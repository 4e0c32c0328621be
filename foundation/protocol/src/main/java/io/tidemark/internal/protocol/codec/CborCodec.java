package io.tidemark.internal.protocol.codec;

import com.fasterxml.jackson.annotation.JsonSetter;
import com.fasterxml.jackson.annotation.Nulls;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.ObjectReader;
import com.fasterxml.jackson.databind.ObjectWriter;
import com.fasterxml.jackson.databind.exc.InvalidTypeIdException;
import com.fasterxml.jackson.dataformat.cbor.CBORGenerator;
import com.fasterxml.jackson.dataformat.cbor.databind.CBORMapper;
import io.tidemark.internal.record.encoding.NewerFormatException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Map;

/**
 * Serializes Java records as a version byte followed by CBOR, a binary equivalent of JSON. It is
 * used for the entries of the metadata, consumer group and transaction logs, and for some network
 * messages, such as requests to the transaction coordinator.
 *
 * <p>Decoding fails if a field is missing or null, unless it is an {@link OptionalField}. Unknown
 * fields are skipped, so that a node can read what a newer release has written. Some types are
 * encoded as arrays without field names, so a new field must be added after their existing fields.
 */
public final class CborCodec<T> {
  private static final byte VERSION = 1;

  private final String recordName;
  private final ObjectReader reader;
  private final ObjectWriter writer;

  /**
   * Creates a codec for one type of record.
   *
   * @param recordName what error messages call these records, such as "metadata"
   * @param mixIns the Jackson mix-in for each class that needs one
   */
  public CborCodec(String recordName, Class<T> type, Map<Class<?>, Class<?>> mixIns) {
    CBORMapper.Builder mapper =
        CBORMapper.builder(CborTagCheck.newFactory())

            // An unpaired surrogate in a client's string must not make the log's writer throw.
            .enable(CBORGenerator.Feature.LENIENT_UTF_ENCODING)
            .enable(DeserializationFeature.FAIL_ON_TRAILING_TOKENS)
            .disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES)
            .enable(DeserializationFeature.FAIL_ON_NULL_FOR_PRIMITIVES)
            .enable(DeserializationFeature.FAIL_ON_NULL_CREATOR_PROPERTIES)
            .annotationIntrospector(new StoredRecordIntrospector())
            .defaultSetterInfo(JsonSetter.Value.forContentNulls(Nulls.FAIL));
    mixIns.forEach(mapper::addMixIn);
    this.recordName = recordName;
    this.reader = mapper.build().readerFor(type);
    this.writer = mapper.build().writerFor(type);
  }

  public byte[] encode(T record) {
    try {
      byte[] body = writer.writeValueAsBytes(record);
      byte[] bytes = new byte[1 + body.length];
      bytes[0] = VERSION;
      System.arraycopy(body, 0, bytes, 1, body.length);
      return bytes;
    } catch (JsonProcessingException e) {
      throw new IllegalArgumentException("cannot write " + record, e);
    }
  }

  /**
   * Decodes a record that this or another release has encoded.
   *
   * @throws NewerFormatException when only a later release can read it
   * @throws IllegalArgumentException when the bytes are not a record of this type
   */
  public T decode(byte[] bytes) {
    if (bytes.length == 0) {
      throw new IllegalArgumentException("an empty " + recordName + " record");
    }
    NewerFormatException.checkVersion(recordName + " record", bytes[0], VERSION);
    T record;
    try {
      CborTagCheck.check(ByteBuffer.wrap(bytes, 1, bytes.length - 1));
      record = reader.readValue(bytes, 1, bytes.length - 1);
    } catch (InvalidTypeIdException e) {
      if (e.getTypeId() == null) {
        throw new IllegalArgumentException(invalidRecordMessage(bytes), e);
      }
      throw NewerFormatException.unknownKind(recordName + " record", e.getTypeId());
    } catch (IOException | IllegalArgumentException e) {
      throw new IllegalArgumentException(invalidRecordMessage(bytes), e);
    }
    if (record == null) { // a CBOR null
      throw new IllegalArgumentException(invalidRecordMessage(bytes));
    }
    return record;
  }

  private String invalidRecordMessage(byte[] bytes) {
    return "not a %s record: %s"
        .formatted(recordName, Arrays.toString(Arrays.copyOf(bytes, Math.min(16, bytes.length))));
  }
}
