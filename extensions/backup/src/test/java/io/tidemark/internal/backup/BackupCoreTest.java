package io.tidemark.internal.backup;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.backup.archive.MemoryStore;
import io.tidemark.internal.backup.catalog.BackupCatalog;
import io.tidemark.internal.backup.catalog.BackupCatalogProvider;
import io.tidemark.internal.backup.context.BackupSchedules;
import io.tidemark.internal.protocol.controller.ControllerRequest;
import io.tidemark.internal.protocol.controller.ControllerResponse.BackupTaskState;
import io.tidemark.internal.protocol.metadata.BackupTask;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.Function;
import org.junit.jupiter.api.Test;

/** A controller whose store answers only when the test says so. */
class BackupCoreTest extends StubBackupPort {
  private final Deque<Runnable> storeCalls = new ArrayDeque<>();
  private final BackupCore core = new BackupCore(BackupSchedules.EVERY_SECOND, this);

  @Override
  public <T> void offload(
      Function<BackupCatalogProvider, T> work,
      Consumer<T> done,
      Consumer<RuntimeException> failed) {
    storeCalls.add(() -> done.accept(work.apply(url -> new BackupCatalog(new MemoryStore()))));
  }

  private BackupTaskState requestTask(int requestId, BackupTask.Kind kind) {
    BackupTask task =
        new BackupTask(
            kind,
            /* url= */ "",
            /* clusterId= */ null,
            /* timeMs= */ 0,
            /* topic= */ "",
            /* newName= */ "");
    return (BackupTaskState)
        core.handleRequest(new ControllerRequest.RunBackupTask(new UUID(0, requestId), task, null));
  }

  @Test
  void many_list_requests_start_only_one_store_listing_and_do_not_block_a_backup_request() {
    for (int requestId = 1; requestId <= 1_000; requestId++) {
      requestTask(requestId, BackupTask.Kind.LIST);
    }

    assertEquals(1, storeCalls.size());
    assertEquals(ErrorCode.NONE, requestTask(0, BackupTask.Kind.TAKE).error());
  }

  @Test
  void abandoned_backup_requests_expire_so_that_list_requests_are_accepted() {
    for (int requestId = 10; requestId < 50; requestId++) {
      requestTask(requestId, BackupTask.Kind.TAKE);
    }
    nowMs += 5_000;
    requestTask(1, BackupTask.Kind.LIST);
    requestTask(2, BackupTask.Kind.LIST);

    storeCalls.remove().run();

    assertTrue(requestTask(1, BackupTask.Kind.LIST).done());
  }

  @Test
  void a_list_request_is_completed_only_by_a_store_listing_that_began_after_the_request() {
    requestTask(1, BackupTask.Kind.LIST);
    requestTask(2, BackupTask.Kind.LIST);

    storeCalls.remove().run();
    assertTrue(requestTask(1, BackupTask.Kind.LIST).done());
    assertFalse(requestTask(2, BackupTask.Kind.LIST).done());
    storeCalls.remove().run();

    assertTrue(requestTask(2, BackupTask.Kind.LIST).done());
  }
}
