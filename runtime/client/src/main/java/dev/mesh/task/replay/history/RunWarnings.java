package dev.mesh.task.replay.history;

import dev.mesh.json.modules.ValueLog;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.directory.Behaviour;
import dev.mesh.protocols.tasks.history.EntryKind;
import dev.mesh.task.replay.host.RunHost;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;

/** The warnings that users see on a task. Their note goes with the next report. Thread-safe. */
public final class RunWarnings {
  private static final String MORE = "further warnings do not fit here; see the worker's log";

  private final String kind;
  private final RunHost host;
  private final Supplier<HandlerRules> rules;
  private final UnsentRequests unsent;
  private final List<String> lines = new ArrayList<>();

  public RunWarnings(
      String kind, RunHost host, UnsentRequests unsent, Supplier<HandlerRules> rules) {
    this.rules = rules;
    this.kind = kind;
    this.host = host;
    this.unsent = unsent;
  }

  /** Takes over the warnings of earlier runs. */
  public synchronized void load(RunHistory history) {
    history
        .find(EntryKind.WARNINGS)
        .ifPresent(it -> it.value().asUtf8().lines().forEach(lines::add));
  }

  /** Adds a warning, and logs it unless another task of this kind has had it. */
  public void add(String warning) {
    String line = warning.replaceAll("\\R", " ");
    log(line);
    keep(line);
  }

  /** Gives advice to a correct program. An exact run only logs that advice. */
  public void advise(String advice) {
    if (rules.get().isExact()) {
      log(advice);
    } else {
      add(advice);
    }
  }

  /** Logs a warning that is about the kind's code, and not about this task. */
  public void log(String line) {
    // The steps of a loop differ only in their numbers.
    if (ValueLog.isNew(kind + " " + line.replaceAll("\\d+", ""))) {
      host.warn(line); // outside the monitor, because a logger may wait for a lock
    }
  }

  private synchronized void keep(String line) {
    if (!rules.get().allows(Behaviour.WARNINGS, host)
        || lines.contains(line)
        || lines.contains(MORE)) {
      return;
    }
    int bytes = note().length() + Bytes.utf8("\n" + line + "\n" + MORE).length();
    lines.add(bytes <= EntryKind.WARNINGS.maxNoteBytes() ? line : MORE);
    if (note().length()
        <= EntryKind.WARNINGS.maxNoteBytes()) { // another library may have filled it
      unsent.addRider(UnsentRequests.store(EntryKind.WARNINGS.entry(), note()));
    }
  }

  private Bytes note() {
    return Bytes.utf8(String.join("\n", lines));
  }
}
