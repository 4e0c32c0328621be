package io.tidemark.internal.partition.model;

import static java.util.concurrent.TimeUnit.MILLISECONDS;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Queues the disk reads with which a node's replicas serve fetches and similar requests, and limits
 * how many run at the same time.
 *
 * <p>When a disk is overloaded, requests time out and are retried. If every retry queued another
 * read, the disk would soon work only for callers that have given up. A repeated request therefore
 * joins the read that is already queued or running, the number of waiting requests is bounded, and
 * a read is dropped if nobody waits for it any more when its turn comes.
 *
 * <p>Invariant: each accepted request is handed back to the caller exactly once, as served or as
 * dropped, when the caller reports the end of a read with {@link #finish}. This class is not
 * thread-safe, and its times are monotonic nanoseconds.
 *
 * @param <R> the caller's representation of a request
 */
public final class DiskReadQueue<R> {
  static final int MAX_REQUESTS = 50_000;

  /** Keeps the retries of one read that hangs from filling the whole queue. */
  static final int MAX_REQUESTS_PER_READ = 1_000;

  /** A read with the requests that wait for it. */
  public static final class Job<R> {
    private final DiskRead read;
    private final R first;
    private final List<R> requests = new ArrayList<>(1);
    private long deadlineNanos = Long.MIN_VALUE;

    private Job(DiskRead read, R first) {
      this.read = read;
      this.first = first;
    }

    /**
     * Returns the request that created this job. Its read is carried out for all the job's
     * requests.
     */
    public R first() {
      return first;
    }
  }

  /**
   * Whether a request was accepted, and the read that the caller must start now, or null if there
   * is none.
   */
  public record Admission<R>(boolean accepted, @Nullable Job<R> started) {}

  /**
   * What to do after a read has ended.
   *
   * @param served the requests that get its result
   * @param dropped the requests that have waited too long, and get an error
   * @param started the read to carry out next; null if none is queued
   */
  public record Completion<R>(List<R> served, List<R> dropped, @Nullable Job<R> started) {}

  private final int maxRunning;
  private final Map<Object, List<Job<R>>> jobs = new HashMap<>();
  private final Deque<Job<R>> queued = new ArrayDeque<>();
  private int requests;
  private int jobCount;

  public DiskReadQueue(int maxRunning) {
    this.maxRunning = maxRunning;
  }

  /**
   * Adds a request, which joins an identical read if there is one, and is rejected if too many
   * requests are waiting. If the result has a started job, the caller must carry it out and then
   * call {@link #finish}.
   */
  public Admission<R> add(DiskRead read, R request, long now) {
    List<Job<R>> similar = jobs.getOrDefault(read.key(), List.of());
    // A consumer that joined a follower's read, which has a higher limit, would see uncommitted
    // records.
    Job<R> existing =
        similar.stream().filter(it -> it.read.limit() <= read.limit()).findFirst().orElse(null);
    Job<R> job = existing == null ? new Job<>(read, request) : existing;
    if (requests >= MAX_REQUESTS || job.requests.size() >= MAX_REQUESTS_PER_READ) {
      return new Admission<>(false, null);
    }
    requests++;
    job.requests.add(request);
    job.deadlineNanos = Math.max(job.deadlineNanos, now + MILLISECONDS.toNanos(read.maxWaitMs()));
    if (existing == null) {
      jobs.computeIfAbsent(read.key(), key -> new ArrayList<>(1)).add(job);
      if (++jobCount <= maxRunning) {
        return new Admission<>(true, job);
      }
      queued.add(job);
    }
    return new Admission<>(true, null);
  }

  /** Completes a running read, and selects the next queued read for which somebody still waits. */
  public Completion<R> finish(Job<R> job, long now) {
    List<R> dropped = new ArrayList<>();
    while (!queued.isEmpty() && queued.peek().deadlineNanos < now) {
      dropped.addAll(remove(queued.remove()));
    }
    return new Completion<>(remove(job), dropped, queued.poll());
  }

  /** Forgets a read, and returns the requests that were waiting for it. */
  private List<R> remove(Job<R> job) {
    jobs.computeIfPresent(
        job.read.key(),
        (key, similar) -> {
          similar.remove(job);
          return similar.isEmpty() ? null : similar;
        });
    jobCount--;
    requests -= job.requests.size();
    return job.requests;
  }
}
