package dev.mesh.multijvm.judge.programs;

import java.util.Locale;

/** The ways to declare a kind. Each is the third part of a kind's name. */
public enum Policy implements Word {
  /** An exact kind that names one retry. */
  EXACT,
  /** An exact kind that names no retries, so under a workflow its typos wait for a fix. */
  PLAIN,
  /** Waits for a fix: as a {@code workflow} if it has a grace, and otherwise by the option. */
  WORKFLOW,
  /** Waits for a fix, and names one retry. */
  COUNTED,
  /** A job that books one item. */
  JOB,
  /** Such a job that names one retry. */
  COUNTED_JOB;

  public static Policy ofKind(String kind) {
    return valueOf(kind.split("-", -1)[2].toUpperCase(Locale.ROOT));
  }

  public boolean isJob() {
    return this == JOB || this == COUNTED_JOB;
  }

  public boolean waitsForFix() {
    return this == WORKFLOW || this == COUNTED;
  }

  public boolean namesRetries() {
    return this == EXACT || this == COUNTED || this == COUNTED_JOB;
  }
}
