package dev.mesh.protocols.tasks.values;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.directory.Behaviour;
import dev.mesh.protocols.tasks.data.StreamEvent;
import dev.mesh.protocols.tasks.history.EntryKind;
import dev.mesh.protocols.tasks.history.EntryNames;
import dev.mesh.protocols.tasks.history.History;
import dev.mesh.protocols.tasks.history.HistoryEntry;
import dev.mesh.protocols.tasks.history.JsonTexts;
import dev.mesh.protocols.tasks.history.StepCommand;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;

/**
 * The rules that leave a reader with the text of the steps that count. Each step's text has up to
 * two parts that a reset may still withdraw:
 *
 * <pre>
 * part        chunks                    withdrawn when
 * unfinished  since the last checkpoint the step fails, or shows a sign of another try
 * saved       before that checkpoint    the checkpoint is dropped
 * </pre>
 *
 * <p>The result of a step makes both parts final. A task that completes or continues as new
 * withdraws all parts that are left. A task that ends otherwise keeps them, for a retry and for
 * people who look for the cause.
 *
 * <p>An instance serves one read or one change, like its {@link EventLog}.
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

  /** See {@link Behaviour#TEXT_THAT_COUNTS}. */
  private final boolean isExact;

  private final Map<String, Unfinished> unfinished = new LinkedHashMap<>();

  /** The first chunk of each step's saved part. The size of the checkpoints' note bounds it. */
  private final Map<String, Long> saved = new LinkedHashMap<>();

  private final List<StreamEvent> resets = new ArrayList<>();

  /** The run of the latest chunk, and the run's own number for that chunk. */
  private long lastToken;

  private long lastOfRun;

  /**
   * The first event since the task has continued as new. The steps before have had the same names.
   */
  private long freshFrom = 1;

  Chunks(EventLog log, boolean isExact) {
    this.log = log;
    this.isExact = isExact;
    BinaryReader in = new BinaryReader(log.marks());
    if (in.hasMore()) {
      lastToken = in.i64();
      log.skipLostNumbers(lastToken);
      lastOfRun = in.i64();
      freshFrom = in.i64();
      resets.addAll(in.list(StreamEvent::readFrom));
      for (int left = in.count(); left > 0; left--) {
        unfinished.put(in.text(), new Unfinished(in.i64(), in.i64()));
      }
    }
    for (int left = in.hasMore() ? in.count() : 0; left > 0; left--) {
      saved.put(in.text(), in.i64());
    }
  }

  /** Removes the chunks that the latest resets of their log have withdrawn. */
  public static void removeWithdrawn(List<StreamEvent> events, EventLog log) {
    List<StreamEvent> resets = new Chunks(log, /* isExact= */ false).resets;
    events.removeIf(event -> resets.stream().anyMatch(it -> it.withdraws(event)));
  }

  /** Follows the commands that a run adds to a history. */
  public void follow(long token, History history, List<StepCommand> commands) {
    Bytes checkpoints =
        history.find(EntryKind.CHECKPOINTS.entry()).map(HistoryEntry::result).orElse(Bytes.EMPTY);
    int repeated = repeatedOf(token, commands);
    for (int i = 0; i < commands.size(); i++) {
      StepCommand command = commands.get(i);
      String name = command.name();
      if (command instanceof StepCommand.Store it && EntryNames.isChunk(name)) {
        String[] parts = partsOfChunk(name);
        emit(token, Long.parseLong(parts[0]), parts[1], it.value());
      } else if (EntryKind.RETRY.matches(name) && !history.has(command.entry())) {
        resetUnfinished(EntryNames.stepOf(name));
      } else if (isExact && EntryKind.FAILED.matches(name) && !history.has(name)) {
        // The saved part stays for now: the handler may take the failure back, and resume the step.
        resetUnfinished(EntryKind.FAILED.subjectOf(name));
      } else if (isExact
          && command instanceof StepCommand.Store it
          && EntryKind.CHECKPOINTS.matches(name)) {
        if (i >= repeated) {
          followCheckpoints(token, JsonTexts.read(checkpoints), JsonTexts.read(it.value()));
        }
        checkpoints = it.value();
      } else if (unfinished.containsKey(name) || saved.containsKey(name)) {
        finish(token, name);
      }
    }
    if (commands.stream().anyMatch(it -> EntryKind.CHECKPOINTS.matches(it.name()))) {
      // Only the last note tells: in a repeated report, an earlier one may lack a step.
      withdrawSavedExcept(JsonTexts.read(checkpoints).keySet());
    }
    store();
  }

  /** Returns the number in the run, and the step. */
  private static String[] partsOfChunk(String name) {
    return EntryKind.CHUNK.subjectOf(name).split(":", 2);
  }

  /** Counts the commands up to the last chunk that an earlier report has brought, too. */
  private int repeatedOf(long token, List<StepCommand> commands) {
    for (int count = token == lastToken ? commands.size() : 0; count > 0; count--) {
      String name = commands.get(count - 1).name();
      if (EntryNames.isChunk(name) && Long.parseLong(partsOfChunk(name)[0]) <= lastOfRun) {
        return count;
      }
    }
    return 0;
  }

  /** A step that saves an unchanged checkpoint has got no further, and would repeat its text. */
  private void followCheckpoints(
      long token, Map<String, String> before, Map<String, String> after) {
    after.forEach((step, checkpoint) -> {
      if (!step.isEmpty() && !checkpoint.equals(before.get(step))) {
        resetOtherRun(token, step);
        Optional.ofNullable(unfinished.remove(step))
            .ifPresent(it -> saved.putIfAbsent(step, it.from()));
      }
    });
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
    saved.remove(step);
  }

  /** Withdraws both parts of a step's text. */
  private void withdraw(String step) {
    if (saved.containsKey(step)) {
      reset(step, saved.remove(step));
    } else {
      resetUnfinished(step);
    }
  }

  private void withdrawSavedExcept(Set<String> steps) {
    saved.keySet().stream().filter(it -> !steps.contains(it)).toList().forEach(this::withdraw);
  }

  /**
   * Ends the text outside steps, and withdraws that of all steps without a result. A worker that
   * never notes where it stands may use the names of steps as mere labels, so its text stays.
   */
  private void conclude(long token, History history) {
    finish(token, "");
    if (isExact && history.has(EntryKind.NOTE)) {
      withdrawSavedExcept(Set.of());
      List.copyOf(unfinished.keySet()).forEach(this::withdraw);
    }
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

  /** Notes that a handler has returned. */
  public void completed(long token, History history) {
    conclude(token, history);
    store();
  }

  /** Notes that a task continues as new. The text that counts so far stays for good. */
  public void continued(long token, History history) {
    conclude(token, history);
    unfinished.clear();
    saved.clear();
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
    steps.addAll(saved.keySet());
    log.after(freshFrom - 1, Integer.MAX_VALUE).forEach(it -> steps.add(it.step()));
    if (log.first() > freshFrom) {
      steps.add("");
      again.stream().filter(it -> !it.contains(":")).forEach(steps::add);
    }
    steps.stream().filter(stays.negate()).forEach(it -> reset(it, freshFrom));
    // A repair drops all checkpoints, so a step that stays with its failure never resumes.
    saved.keySet().removeIf(stays.negate());
    withdrawSavedExcept(Set.of());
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
    if (!saved.isEmpty()) {
      out.list(saved.entrySet(), (it, to) -> to.text(it.getKey()).i64(it.getValue()));
    }
    log.setMarks(out.done());
    log.store();
  }
}
