package io.tidemark.backup;

import io.tidemark.catalog.Catalogs;
import io.tidemark.controller.Decision;
import io.tidemark.controller.MetadataBatchBuilder;
import io.tidemark.metadata.MetadataImage;
import io.tidemark.protocol.ControllerResponse;
import io.tidemark.protocol.ReplicaRequest;
import java.util.function.Consumer;
import java.util.function.Function;

/** The surroundings of a controller whose leaders never answer, and that has no store. */
class QuietPort implements BackupPort {
  MetadataImage image = MetadataImage.EMPTY;
  long nowMs;
  String failure;

  @Override
  public MetadataImage image() {
    return image;
  }

  @Override
  public int voters() {
    return 1;
  }

  @Override
  public long nowMs() {
    return nowMs;
  }

  @Override
  public long wallClockMs() {
    return nowMs;
  }

  @Override
  public void send(int broker, long requestId, ReplicaRequest<?> request) {}

  @Override
  public void decide(Decision decision, Consumer<ControllerResponse> answer) {
    answer.accept(decision.decide(new MetadataBatchBuilder(image)));
  }

  @Override
  public <T> void offload(
      Function<Catalogs, T> work, Consumer<T> done, Consumer<RuntimeException> failed) {
    throw new AssertionError("this test needs no store");
  }

  @Override
  public void report(boolean warning, String message) {}

  @Override
  public long process() {
    return 1;
  }

  @Override
  public void setFailure(String work, String reason) {
    failure = reason;
  }
}
