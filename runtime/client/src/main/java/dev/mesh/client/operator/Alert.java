package dev.mesh.client.operator;

import java.util.List;

/**
 * A sign that work does not get done. Only a seal and a stalled ledger are also problems of the
 * mesh, and change its verdict.
 *
 * @param type one of the {@link #TYPES}, unless a newer peer has sent the alert
 * @param subject the name of the kind, the task, the key, the worker or the schedule, or the number
 *     of the ledger; {@code keys} for the space of all keys, and {@code mesh} for the seal
 */
public record Alert(String type, String subject, String what, String remedy) {
  public static final String SEALED = "sealed";
  public static final String STALLED_LEDGER = "stalled-ledger";
  public static final String UNHANDLED = "unhandled";
  public static final String STUCK_TASK = "stuck-task";
  public static final String BLOCKED_KEY = "blocked-key";
  public static final String WAITING_FOR_FIX = "waiting-for-fix";
  public static final String KEY_SPACE = "key-space";
  public static final String DELETED_EARLY = "deleted-early";
  public static final String RETENTION_AT_RISK = "retention-at-risk";
  public static final String LONG_HISTORY = "long-history";
  public static final String SLOW_STOP = "slow-stop";
  public static final String FAILING_WORKER = "failing-worker";
  public static final String BACKLOG = "backlog";
  public static final String LATE_SCHEDULE = "late-schedule";
  public static final String FAILURES = "failures";

  /** The types of alerts, worst first. */
  public static final List<String> TYPES =
      List.of(
          SEALED,
          STALLED_LEDGER,
          UNHANDLED,
          STUCK_TASK,
          BLOCKED_KEY,
          WAITING_FOR_FIX,
          KEY_SPACE,
          DELETED_EARLY,
          RETENTION_AT_RISK,
          LONG_HISTORY,
          SLOW_STOP,
          FAILING_WORKER,
          BACKLOG,
          LATE_SCHEDULE,
          FAILURES);
}
