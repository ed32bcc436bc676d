package dev.mesh.protocols.locks;

import java.util.List;

/**
 * The reasons why the {@link LockTable} refuses a command. Replicas answer with the code and its
 * values, and the caller's peer puts them into words. The order is part of the binary form.
 */
public enum LockRefusal {
  /** The command is not refused. */
  NONE(""),
  OTHER_PERMITS("lock '%s' is in use with %s permits, not %s"),
  OTHER_SHARE("the session has lock '%s' with another number of permits; release it first"),
  TOO_MANY_SESSIONS("%s sessions are open; try again later"),
  TOO_MANY_LOCKS("the session has %s locks; try again later"),
  TOO_MANY_CLAIMS("%s requests have lock '%s' or wait for it; try again later");

  private final String wording;

  LockRefusal(String wording) {
    this.wording = wording;
  }

  String message(List<String> values) {
    return wording.formatted(values.toArray());
  }
}
