package io.tidemark.internal.backup;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.backup.catalog.BackupCatalogProvider;
import io.tidemark.internal.backup.context.BackupSchedules;
import io.tidemark.internal.protocol.UnexpectedServerError;
import io.tidemark.internal.protocol.controller.ControllerRequest;
import io.tidemark.internal.protocol.metadata.BackupTask;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.Function;
import org.junit.jupiter.api.Test;

class BackupCoreSupervisorTest extends StubBackupPort {
  private final List<RuntimeException> faults = new ArrayList<>();
  private final BackupCoreSupervisor supervisor =
      new BackupCoreSupervisor(BackupSchedules.EVERY_SECOND, this, faults::add);

  private ErrorCode requestTask(int requestId, BackupTask.Kind kind) {
    return supervisor
        .handleRequest(
            new ControllerRequest.RunBackupTask(
                new UUID(0, requestId), new BackupTask(kind, ""), null))
        .error();
  }

  @Override
  public <T> void offload(
      Function<BackupCatalogProvider, T> work,
      Consumer<T> done,
      Consumer<RuntimeException> failed) {
    throw new IllegalStateException("a bug");
  }

  @Test
  void an_exception_fails_its_own_request_and_gives_other_requests_a_retriable_error() {
    requestTask(1, BackupTask.Kind.TAKE);

    assertEquals(UnexpectedServerError.ERROR, requestTask(2, BackupTask.Kind.LIST));
    assertTrue(requestTask(1, BackupTask.Kind.TAKE).isRetriable());
  }

  @Test
  void a_task_whose_step_throws_does_not_start_again_and_its_callbacks_are_dropped() {
    List<String> late = new ArrayList<>();
    Consumer<String> callback = supervisor.bindToCurrentRun(late::add);
    requestTask(1, BackupTask.Kind.VERIFY);

    supervisor.step();
    nowMs += 5_000;
    callback.accept("done");

    assertEquals(UnexpectedServerError.ERROR, requestTask(1, BackupTask.Kind.VERIFY));
    assertEquals(ErrorCode.NONE, requestTask(2, BackupTask.Kind.TAKE));
    assertEquals(1, faults.size());
    assertEquals(List.of(), late);
  }
}
