/**
 * The requests that brokers and clients send to the active controller, and the messages between the
 * members of the controller quorum. Start with {@code ControllerRequest}.
 */
package io.tidemark.internal.protocol.controller;
