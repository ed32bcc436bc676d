package dev.mesh.protocols.tasks.values;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.data.StreamEvent;
import dev.mesh.protocols.tasks.history.EntryKind;
import dev.mesh.protocols.tasks.history.EntryNames;
import dev.mesh.protocols.tasks.history.History;
import dev.mesh.protocols.tasks.history.StepCommand;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;

/**
 * The rules that keep a step's text from showing twice. A step is <em>unfinished</em> from its
 * first chunk to its result. Any sign that such a step runs again appends a reset. An instance
 * serves one read or one change, like its {@link EventLog}.
 */
public final class Chunks {
  /**
   * Beyond so many unfinished steps, the oldest is forgotten. Only 32 work at once; the others have
   * failed.
   */
  private static final int MAX_UNFINISHED = 1_000;

  /** Late readers do not get the chunks that the latest so many resets have withdrawn. */
  private static final int MAX_RESETS = 16;

  /** The run that has emitted the chunks of an unfinished step, and the number of the first. */
  private record Unfinished(long token, long from) {}

  private final EventLog log;
  private final Map<String, Unfinished> unfinished = new LinkedHashMap<>();
  private final List<StreamEvent> resets = new ArrayList<>();

  /** The run of the latest chunk, and the run's own number for that chunk. */
  private long lastToken;

  private long lastOfRun;

  /**
   * The first event since the task has continued as new. The steps before have had the same names.
   */
  private long freshFrom = 1;

  public Chunks(EventLog log) {
    this.log = log;
    BinaryReader in = new BinaryReader(log.marks());
    if (in.hasMore()) {
      lastToken = in.i64();
      lastOfRun = in.i64();
      freshFrom = in.i64();
      resets.addAll(in.list(StreamEvent::readFrom));
      for (int left = in.count(); left > 0; left--) {
        unfinished.put(in.text(), new Unfinished(in.i64(), in.i64()));
      }
    }
  }

  public boolean isWithdrawn(StreamEvent event) {
    return resets.stream().anyMatch(it -> it.withdraws(event));
  }

  /** Follows the commands that a run adds to a history. */
  public void follow(long token, History history, List<StepCommand> commands) {
    for (StepCommand command : commands) {
      String name = command.name();
      if (command instanceof StepCommand.Store it && EntryNames.isChunk(name)) {
        String[] parts = EntryKind.CHUNK.subjectOf(name).split(":", 2);
        emit(token, Long.parseLong(parts[0]), parts[1], it.value());
      } else if (EntryKind.RETRY.matches(name) && !history.has(command.entry())) {
        resetUnfinished(EntryNames.stepOf(name));
      } else if (unfinished.containsKey(name)) {
        finish(token, name);
      }
    }
    store();
  }

  private void emit(long token, long numberInRun, String step, Bytes data) {
    if (token != lastToken || numberInRun > lastOfRun) {
      lastToken = token;
      lastOfRun = numberInRun;
      resetOtherRun(token, step);
      unfinished.putIfAbsent(step, new Unfinished(token, log.append(step, 0, data).number()));
      if (unfinished.size() > MAX_UNFINISHED) {
        unfinished.remove(unfinished.keySet().iterator().next());
      }
    }
  }

  private void finish(long token, String step) {
    resetOtherRun(token, step);
    unfinished.remove(step);
  }

  private void resetOtherRun(long token, String step) {
    if (unfinished.containsKey(step) && unfinished.get(step).token() != token) {
      resetUnfinished(step);
    }
  }

  private void resetUnfinished(String step) {
    if (unfinished.containsKey(step)) {
      reset(step, unfinished.get(step).from());
    }
  }

  private void reset(String step, long from) {
    unfinished.remove(step);
    resets.add(log.append(step, from, Bytes.EMPTY));
    if (resets.size() > MAX_RESETS) {
      resets.remove(0);
    }
  }

  /** Notes that a handler has returned, which finishes its text outside steps. */
  public void completed(long token) {
    finish(token, "");
    store();
  }

  /** Notes that a task continues as new. All its text so far stays. */
  public void continued(long token) {
    finish(token, "");
    unfinished.clear();
    freshFrom = log.last() + 1;
    store();
  }

  /**
   * Withdraws the text of the steps that an operator runs again.
   *
   * @param again these steps; a reader may have text of theirs that the log no longer keeps
   * @param stays whether a step keeps its outcome
   */
  public void rerun(List<String> again, Predicate<String> stays) {
    Set<String> steps = new LinkedHashSet<>(unfinished.keySet());
    log.after(freshFrom - 1, Integer.MAX_VALUE).forEach(it -> steps.add(it.step()));
    if (log.first() > freshFrom) {
      steps.add("");
      again.stream().filter(it -> !it.contains(":")).forEach(steps::add);
    }
    steps.stream().filter(stays.negate()).forEach(it -> reset(it, freshFrom));
    store();
  }

  private void store() {
    BinaryWriter out =
        new BinaryWriter(128)
            .i64(lastToken)
            .i64(lastOfRun)
            .i64(freshFrom)
            .list(resets, StreamEvent::writeTo);
    out.list(
        unfinished.entrySet(),
        (it, to) -> to.text(it.getKey()).i64(it.getValue().token()).i64(it.getValue().from()));
    log.setMarks(out.done());
    log.store();
  }
}
