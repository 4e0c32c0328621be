package io.tidemark.wire;

/** Small messages between nodes, encoded as CBOR by Jackson. */
public interface ControlMessage {}
