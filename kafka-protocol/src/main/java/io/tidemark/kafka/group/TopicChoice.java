package io.tidemark.kafka.group;

import io.tidemark.broker.BrokerApi;
import io.tidemark.common.Acl.Operation;
import io.tidemark.kafka.common.ClientPattern;
import io.tidemark.protocol.Access;
import io.tidemark.protocol.TopicName;
import io.tidemark.security.Caller;
import java.util.List;
import java.util.Objects;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatRequestData;

/** The topics that a consumer of KIP-848 wants, by their names and by a regular expression. */
record TopicChoice(List<String> names, Predicate<String> pattern) {
  static final TopicChoice NONE = new TopicChoice(List.of(), name -> false);

  /** A field that is null has not changed. */
  TopicChoice after(ConsumerGroupHeartbeatRequestData data) {
    return new TopicChoice(
        Objects.requireNonNullElse(data.subscribedTopicNames(), names),
        data.subscribedTopicRegex() == null
            ? pattern
            : ClientPattern.compile(data.subscribedTopicRegex()));
  }

  List<String> topics(BrokerApi broker, Caller caller) {
    return Stream.concat(
            names.stream(),
            broker.image().topicsByName().keySet().stream()
                .filter(pattern)
                .filter(
                    it ->
                        !TopicName.isInternal(it)
                            && broker.allows(caller, Access.topic(Operation.DESCRIBE, it))))
        .toList();
  }
}
