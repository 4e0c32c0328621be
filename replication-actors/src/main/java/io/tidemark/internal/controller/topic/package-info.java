/**
 * The controller's rules for creating, extending, configuring and deleting topics. They also cover
 * the topics that store state machines and entities, which ordinary topic requests must not damage.
 * Start with {@code TopicCreation}.
 */
package io.tidemark.internal.controller.topic;
