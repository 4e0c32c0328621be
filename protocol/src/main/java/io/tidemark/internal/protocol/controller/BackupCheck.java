package io.tidemark.internal.protocol.controller;

import io.tidemark.common.BackupCheckResult;
import java.util.List;

/**
 * The result of reading all backups in a store.
 *
 * @param backups how many were checked
 * @param objects how many objects with records were read
 * @param bytes their total size
 * @param problems each names an object that is damaged or missing; at most {@value #MAX_PROBLEMS}.
 *     Empty when every backup can be restored
 */
public record BackupCheck(int backups, long objects, long bytes, List<String> problems)
    implements BackupCheckResult {

  public static final int MAX_PROBLEMS = 100;

  public BackupCheck {
    problems = List.copyOf(problems);
  }
}
