package io.tidemark.internal.supervision;

import io.tidemark.common.NodeFailure;

/**
 * The reason and message with which a node tells its application that it cannot continue. It
 * implements the public {@link NodeFailure}, which is the result of {@code Tidemark.whenFailed()}.
 */
public record FatalFailure(NodeFailure.Reason reason, String message) implements NodeFailure {}
