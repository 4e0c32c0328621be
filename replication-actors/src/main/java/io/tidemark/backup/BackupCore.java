package io.tidemark.backup;

import io.tidemark.common.Backup;
import io.tidemark.common.BackupProgress;
import io.tidemark.common.ErrorCode;
import io.tidemark.protocol.BackupTask;
import io.tidemark.protocol.ControllerRequest;
import io.tidemark.protocol.ControllerResponse;
import io.tidemark.protocol.ControllerResponse.BackupTaskState;
import io.tidemark.protocol.ReplicaResponse;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.function.Supplier;

/**
 * The work on backups of one active controller, in one quorum epoch. A pure core. Not thread-safe.
 * Call {@link #step} after each input and callback, and every 100 ms unless it is idle.
 */
public final class BackupCore {

  private static final int MAX_CALLS = 32;
  private static final int PAGE = 1_000;

  /** A client that has not asked for so long is gone. */
  private static final long CALL_MS = 60_000;

  /** A task's answer so far. */
  private static final class Work {
    private ControllerResponse answer =
        Answers.running(new BackupProgress("listing the backups", 0, 0));
  }

  private record Call(Supplier<ControllerResponse> answer, long askedAt) {}

  private final BackupPort port;
  private final Rounds rounds;
  private final Cuts cuts;
  private final Restores restores;
  private final Map<UUID, Call> calls = new LinkedHashMap<>();

  /** The lists and checks that run or wait. An equal check joins them. */
  private final Map<BackupTask, Work> reads = new LinkedHashMap<>();

  private final Deque<Runnable> afterExpiry = new ArrayDeque<>();
  private long lists;

  public BackupCore(BackupSettings settings, BackupPort port) {
    this.port = port;
    this.rounds = new Rounds(port);
    this.restores = new Restores(port, rounds, settings);
    this.cuts = new Cuts(port, rounds, settings, () -> reads.isEmpty() && restores.isIdle());
  }

  /** Starts or joins a task, and says how far it has come. */
  public ControllerResponse asked(ControllerRequest.RunBackupTask request) {
    BackupTask task = request.task();
    if (task.kind() == BackupTask.Kind.RESTORE) {
      return restores.answer(request.id(), task);
    }
    Call known = calls.remove(request.id());
    if (known == null && reads.size() >= MAX_CALLS) {
      return new ControllerResponse.Failed(
          ErrorCode.REQUEST_TIMED_OUT,
          "%d tasks already read backups; try again later".formatted(MAX_CALLS));
    }
    Supplier<ControllerResponse> answer = known != null ? known.answer() : start(task);
    if (calls.size() >= MAX_CALLS) {
      calls.remove(calls.keySet().iterator().next());
    }
    calls.put(request.id(), new Call(answer, port.nowMs()));
    return pageOf(answer.get(), request.after());
  }

  private Supplier<ControllerResponse> start(BackupTask task) {
    if (task.kind() == BackupTask.Kind.TAKE) {
      return cuts.take();
    }
    // A list that has begun may lack a backup that this client has just taken.
    BackupTask key =
        task.kind() == BackupTask.Kind.LIST
            ? new BackupTask(task.kind(), task.url(), null, ++lists, "", "")
            : task;
    Work work = reads.get(key);
    if (work == null) {
      work = new Work();
      reads.put(key, work);
      if (task.kind() == BackupTask.Kind.LIST) {
        list(key);
      } else {
        afterExpiry.add(() -> verify(key, new Verification()));
      }
    }
    Work joined = work;
    return () -> joined.answer;
  }

  private void list(BackupTask task) {
    port.offload(
        catalogs -> catalogs.at(task.url()).list(),
        all -> reads.remove(task).answer = Answers.done(all, all.size()),
        failure -> reads.remove(task).answer = Answers.failed(failure));
  }

  private void verify(BackupTask task, Verification check) {
    port.offload(
        catalogs -> check.step(catalogs.at(task.url())),
        ended -> {
          if (ended) {
            reads.remove(task).answer =
                new BackupTaskState(
                    ErrorCode.NONE, true, check.progress(), List.of(), check.result());
          } else {
            reads.get(task).answer = Answers.running(check.progress());
            verify(task, check);
          }
        },
        failure -> reads.remove(task).answer = Answers.failed(failure));
  }

  private static ControllerResponse pageOf(ControllerResponse answer, Backup after) {
    if (!(answer instanceof BackupTaskState state) || !state.done()) {
      return answer;
    }
    List<Backup> all = state.backups();
    int from = after == null ? 0 : all.indexOf(after) + 1;
    int until = Math.min(all.size(), from + PAGE);
    return new BackupTaskState(
        state.error(),
        until == all.size(),
        state.progress(),
        List.copyOf(all.subList(from, until)),
        state.check());
  }

  public void answered(long requestId, ReplicaResponse response) {
    rounds.answered(requestId, response);
  }

  public void step() {
    rounds.endRounds();
    calls.values().removeIf(it -> port.nowMs() - it.askedAt() > CALL_MS);
    // A check or a restore must not begin with a backup that is being deleted.
    if (!cuts.isExpiring()) {
      while (!afterExpiry.isEmpty()) {
        afterExpiry.remove().run();
      }
      restores.step();
    }
    cuts.step();
  }

  /** Returns whether it needs no step until the next request or callback. */
  public boolean isIdle() {
    return calls.isEmpty() && cuts.isIdle() && restores.isIdle();
  }
}
