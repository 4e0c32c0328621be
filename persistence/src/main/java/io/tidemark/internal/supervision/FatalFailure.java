package io.tidemark.internal.supervision;

import io.tidemark.common.NodeFailure;

/** The failure that a node reports to its application. */
public record FatalFailure(NodeFailure.Reason reason, String message) implements NodeFailure {}
