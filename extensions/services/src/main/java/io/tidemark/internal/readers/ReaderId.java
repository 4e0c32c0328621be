package io.tidemark.internal.readers;

import io.tidemark.internal.format.FieldReader;
import io.tidemark.internal.format.FieldWriter;

/**
 * Identifies the registration of an outbox or a projection in a partition.
 *
 * @param name the name that operators see, such as {@code outbox/orders} or {@code
 *     projection/totals}
 * @param selection which records the reader needs, such as {@code events/type/Cart}
 * @param isByTag whether the selection is a tag. Only tags can share a name, because a projection
 *     usually has one instance for each of several tags
 */
public record ReaderId(String name, String selection, boolean isByTag) {
  public static final String OUTBOX_PREFIX = "outbox/";
  public static final String PROJECTION_PREFIX = "projection/";

  public static FieldWriter write(FieldWriter out, ReaderId id) {
    return out.writeString(id.name).writeString(id.selection).writeVarlong(id.isByTag ? 1 : 0);
  }

  public static ReaderId read(FieldReader in) {
    return new ReaderId(in.readString(), in.readString(), in.readVarlong() != 0);
  }
}
