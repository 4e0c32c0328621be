package io.tidemark.internal.backup;

import io.tidemark.internal.backup.catalog.BackupCatalogProvider;
import io.tidemark.internal.backup.context.BackupPort;
import io.tidemark.internal.controller.decision.MetadataBatchBuilder;
import io.tidemark.internal.controller.decision.MetadataDecision;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.protocol.controller.ControllerResponse;
import io.tidemark.internal.protocol.replica.ReplicaRequest;
import java.util.function.Consumer;
import java.util.function.Function;

/** The surroundings of a controller whose leaders never answer, and that has no store. */
public class StubBackupPort implements BackupPort {
  public MetadataImage image = MetadataImage.EMPTY;
  public long nowMs;
  public String failure;

  @Override
  public MetadataImage image() {
    return image;
  }

  @Override
  public int voterCount() {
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
  public void submitChange(MetadataDecision decision, Consumer<ControllerResponse> respond) {
    respond.accept(decision.decide(new MetadataBatchBuilder(image)));
  }

  @Override
  public <T> void offload(
      Function<BackupCatalogProvider, T> work,
      Consumer<T> done,
      Consumer<RuntimeException> failed) {
    throw new AssertionError("this test needs no store");
  }

  @Override
  public void log(boolean warning, String message) {}

  @Override
  public long processId() {
    return 1;
  }

  @Override
  public void setFailure(String work, String reason) {
    failure = reason;
  }
}
