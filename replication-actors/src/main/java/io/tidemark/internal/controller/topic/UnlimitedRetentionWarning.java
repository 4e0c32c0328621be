package io.tidemark.internal.controller.topic;

import io.tidemark.internal.controller.decision.ControllerEffect;
import io.tidemark.internal.controller.decision.ControllerEffect.Warn;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.metadata.TopicConfig;
import io.tidemark.internal.protocol.controller.ControllerRequest.CreateTopic;
import java.util.List;

/**
 * Makes the controller log a warning when a topic is created that has neither a retention limit nor
 * compaction, because such a topic eventually fills the disks. A topic that explicitly asks for
 * unlimited retention causes no warning, and each newly elected controller reports only the first
 * affected topic.
 */
public final class UnlimitedRetentionWarning {
  private boolean warned;

  /**
   * Adds the warning to the effects if the new topic keeps its records forever without having asked
   * for that, unless this controller has already warned.
   */
  public void warnIfUnlimited(
      CreateTopic request, MetadataImage image, List<ControllerEffect> effects) {
    TopicConfig config = image.requireTopic(request.topicId()).config();
    boolean hasExplicitRetention =
        request.configs().containsKey(TopicConfig.RETENTION_BYTES)
            || request.configs().containsKey(TopicConfig.RETENTION_TIME);
    boolean unlimited =
        config.retentionBytes() == TopicConfig.UNLIMITED
            && config.retentionMs() == TopicConfig.UNLIMITED;
    if (unlimited && config.compaction() == null && !hasExplicitRetention && !warned) {
      warned = true;
      String message =
          "Topic '%s' keeps its records forever, which fills up the disks. Set %s or %s when you"
              + " create a topic; 'unlimited' confirms that this is intended. This warning is not repeated for"
              + " other topics";
      effects.add(
          new Warn(
              message.formatted(
                  request.name(), TopicConfig.RETENTION_TIME, TopicConfig.RETENTION_BYTES)));
    }
  }
}
