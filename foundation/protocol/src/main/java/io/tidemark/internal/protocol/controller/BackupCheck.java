package io.tidemark.internal.protocol.controller;

import io.tidemark.common.BackupCheckResult;
import java.util.List;

/**
 * The result of verifying that the backups in an object store are complete and readable.
 *
 * @param backups how many were checked
 * @param objects how many objects with records were read
 * @param bytes their total size
 * @param problems up to {@value #MAX_PROBLEMS} messages that each name a damaged or missing object;
 *     empty if every backup can be restored
 */
public record BackupCheck(int backups, long objects, long bytes, List<String> problems)
    implements BackupCheckResult {

  public static final int MAX_PROBLEMS = 100;

  public BackupCheck {
    problems = List.copyOf(problems);
  }
}
