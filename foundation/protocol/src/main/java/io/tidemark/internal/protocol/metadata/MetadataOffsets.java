package io.tidemark.internal.protocol.metadata;

/** Constants for the field in which a response says how much of the metadata log it reflects. */
public final class MetadataOffsets {
  /** The offset of a response that does not depend on any metadata, such as a timeout. */
  public static final long NONE = -1;

  private MetadataOffsets() {}
}
