package dev.mesh.task.replay.host;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.directory.Behaviour;
import dev.mesh.protocols.tasks.data.Tags;
import dev.mesh.protocols.tasks.history.CachedPart;
import dev.mesh.protocols.tasks.history.CallName;
import dev.mesh.protocols.tasks.history.Continuation;
import dev.mesh.protocols.tasks.history.EntryKind;
import dev.mesh.protocols.tasks.history.EntryNames;
import dev.mesh.protocols.tasks.history.History;
import dev.mesh.protocols.tasks.history.History.Wait;
import dev.mesh.protocols.tasks.history.SetAside;
import dev.mesh.protocols.tasks.history.StepCommand;
import dev.mesh.protocols.tasks.messages.WorkerReport.Outcome;
import dev.mesh.protocols.tasks.spec.Attempts;
import dev.mesh.task.InvalidTaskException;
import dev.mesh.task.Task;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Checks the report of a program outside the mesh, so that it cannot write the entries of the
 * ledger or of senders. Each check throws an {@link InvalidTaskException}.
 */
public final class ReportChecks {
  private static final int MAX_BYTES = History.MAX_VALUE_BYTES + 8 * 1024;
  private static final int MAX_NOTE = 200;
  private static final long MAX_MILLIS = Duration.ofDays(365_000).toMillis();
  private static final Pattern ENTRY = Pattern.compile("[A-Za-z0-9._:~-]{1,270}");
  private static final Pattern CHECK = Pattern.compile("[A-Za-z0-9._/-]{1,120}");

  private static final Pattern SIGNAL = Pattern.compile("signal:[^:]+(:([2-9]|[1-9][0-9]+))?");
  private static final Pattern FIRST_SIGNAL = Pattern.compile("^(signal:[^:]+):1$");
  private static final String SIGNALS = "a signal (signal:NAME, then signal:NAME:2)";

  private static final Set<EntryKind> SIGNAL_MARKS =
      Set.of(EntryKind.HEARD, EntryKind.ASIDE, EntryKind.REJECTED);

  /** So many bytes of notes do not count for the size of a report. */
  private static final int FREE_NOTE_BYTES =
      8 * 1024
          + Stream.of(
                  EntryKind.NOTE,
                  EntryKind.FAILURE,
                  EntryKind.STACK,
                  EntryKind.TRY,
                  EntryKind.CALLS,
                  EntryKind.CHECKPOINTS,
                  EntryKind.NEXT_KEY_STATE)
              .mapToInt(EntryKind::maxNoteBytes)
              .sum();

  /** The notes that need more than {@link Behaviour#NOTES}. */
  private static final Map<EntryKind, Behaviour> LATER_NOTES =
      Map.of(
          EntryKind.WARNINGS,
          Behaviour.WARNINGS,
          EntryKind.STACK,
          Behaviour.STACKS,
          EntryKind.CALLS,
          Behaviour.FINGERPRINTS,
          EntryKind.LAST_ATTEMPT,
          Behaviour.LAST_ATTEMPT,
          EntryKind.LATE_RESULT,
          Behaviour.LATE_RESULTS,
          EntryKind.UNCANCELLABLE,
          Behaviour.CAREFUL_REPAIRS,
          EntryKind.CACHED,
          Behaviour.CACHED_HISTORIES,
          EntryKind.STATE_COUNTS,
          Behaviour.STATE_OF_CLEANUP,
          EntryKind.UNTAG,
          Behaviour.MAILBOX);

  private ReportChecks() {}

  /**
   * Returns the report with its error cut to the usual length, if it is valid.
   *
   * @param level the feature level of the mesh
   */
  public static RunOutput check(RunOutput given, int level) {
    RunOutput report = withUsualNames(given);
    boolean isError = report.outcome().isFailure() || report.outcome() == Outcome.WRONG_VERSION;
    RunOutput brief =
        isError
            ? new RunOutput(
                report.outcome(),
                Bytes.utf8(RunTexts.shortenError(report.output().asUtf8())),
                report.requests())
            : report;
    checkParts(brief, level);
    return brief;
  }

  /** Understands {@code signal:NAME:1} among the taken signals as the first of its name. */
  private static RunOutput withUsualNames(RunOutput report) {
    if (report.outcome() != Outcome.CONTINUED) {
      return report;
    }
    Continuation next = Continuation.fromBytes(report.output());
    List<String> taken =
        next.lastTaken().stream().map(it -> FIRST_SIGNAL.matcher(it).replaceFirst("$1")).toList();
    return new RunOutput(
        report.outcome(), new Continuation(next.payload(), taken).toBytes(), report.requests());
  }

  private static void checkParts(RunOutput report, int level) {
    int bytes = report.output().length();
    int noteBytes = 0;
    for (StepRequest request : report.requests()) {
      bytes += request.bytes();
      checkExactParts(request, level);
      EndingChecks.check(request, report, level);
      if (request instanceof StepRequest.Plain plain
          && plain.command() instanceof StepCommand.Store it
          && it.isNote()) {
        checkNote(it, level);
        require(
            !EntryKind.POLICY.matches(it.name()) || Attempts.ofNote(it.value()).isPresent(),
            "the policy '%.100s' is not RETRIES TIMEOUT FIRST LONGEST; give 0 to 100 retries, and the times in ms",
            it.value().asUtf8());
        noteBytes += it.isChunk() ? 0 : request.bytes();
      } else {
        checkReply(request.entry(), level);
        checkMark(request, level);
        check(request);
      }
    }
    bytes -= Math.min(noteBytes, FREE_NOTE_BYTES);
    require(
        bytes <= MAX_BYTES,
        "the report has about %d bytes, more than %d; send its steps in several requests",
        bytes,
        MAX_BYTES);
    if (report.outcome() == Outcome.SUSPENDED) {
      Wait wait = Wait.fromBytes(report.output());
      List<String> entries = wait.entries();
      require(
          entries.size() <= Wait.MAX_ENTRIES,
          "the run waits for %d entries; name at most %d",
          entries.size(),
          Wait.MAX_ENTRIES);
      require(
          !wait.isWide() || Behaviour.WIDE_WAITS.isAt(level),
          "peers of 0.6 cannot wait for 'more:N'; send it only if the claimed task has a 'level' of at least %d",
          Behaviour.WIDE_WAITS.level());
      wait.named().forEach(it -> checkName(it, isEvent(it), SIGNALS + ", a timer or a child"));
    } else if (report.outcome() == Outcome.CONTINUED) {
      Continuation.fromBytes(report.output())
          .lastTaken()
          .forEach(it -> checkName(it, SIGNAL.matcher(it).matches(), SIGNALS));
    }
  }

  /** Release 0.5 accepts a '~' in the names of steps and timers, so only others need a level. */
  private static void checkExactParts(StepRequest request, int level) {
    String entry = request.entry();
    require(
        Behaviour.EXACT_KINDS.isAt(level)
            || !CallName.hasId(entry)
            || !(EntryKind.CHUNK.matches(entry) || EntryKind.START.kindOfSubject(entry).isChild()),
        "'%.270s' has an id, for which all peers need release 0.6; finish the upgrade",
        entry);
    require(
        Behaviour.EXACT_KINDS.isAt(level)
            || !(request instanceof StepRequest.Child child && child.hasOwnId()),
        "'%.270s' has a taskId, for which all peers need release 0.6; finish the upgrade",
        entry);
    if (request instanceof StepRequest.Plain plain
        && plain.command() instanceof StepCommand.Store it
        && it.tookMillis() != 0) {
      require(
          Behaviour.STEP_DURATIONS.isAt(level),
          "'%.270s' has 'tookMillis', which peers of 0.5 cannot store; send it only if the claimed task has a 'level' of at least %d",
          entry,
          Behaviour.STEP_DURATIONS.level());
      require(
          it.tookMillis() > 0 && it.tookMillis() <= MAX_MILLIS,
          "'%.270s' took %d ms; give 0 to 1,000 years, or leave 'tookMillis' out",
          entry,
          it.tookMillis());
    }
  }

  private static boolean isEvent(String entry) {
    return SIGNAL.matcher(entry).matches()
        || EntryKind.of(entry).isTimer()
        || EntryKind.of(entry).isChild();
  }

  private static void checkReply(String entry, int level) {
    if (EntryKind.REPLY.matches(entry)) {
      checkName(
          entry,
          SIGNAL.matcher(EntryKind.REPLY.subjectOf(entry)).matches(),
          "the reply to " + SIGNALS);
      require(
          Behaviour.NOTES.isAt(level),
          "'%s' is a reply, for which all peers need release 0.4; finish the upgrade",
          entry);
    }
  }

  private static void checkMark(StepRequest request, int level) {
    if (request instanceof StepRequest.Plain plain
        && plain.command() instanceof StepCommand.Store it
        && SIGNAL_MARKS.contains(it.kind())) {
      checkName(
          it.name(),
          SIGNAL.matcher(it.kind().subjectOf(it.name())).matches(),
          "the mark of " + SIGNALS);
      require(
          Behaviour.MAILBOX.isAt(level),
          "peers of 0.5 cannot store '%s'; send it only if the claimed task has a 'level' of at least %d",
          it.name(),
          Behaviour.MAILBOX.level());
      require(
          it.kind() != EntryKind.ASIDE || it.value().length() <= SetAside.MAX_REASON_BYTES,
          "the reason in '%s' has %d bytes; shorten it to %d",
          it.name(),
          it.value().length(),
          SetAside.MAX_REASON_BYTES);
    }
  }

  private static void checkNote(StepCommand.Store note, int level) {
    checkName(
        note.name(),
        note.isChunk()
            ? EntryNames.isChunk(note.name())
            : (note.kind() != EntryKind.UNKNOWN_NOTE && note.kind() != EntryKind.DEFECT),
        "a note");
    require(
        Behaviour.NOTES.isAt(level),
        "'%s' is a note, which peers of 0.3 cannot store; send notes only if the claimed task has 'notes'",
        note.name());
    Behaviour needed =
        note.name().startsWith(EntryKind.BATCH.entry())
            ? Behaviour.KEY_BATCHES
            : LATER_NOTES.getOrDefault(note.kind(), Behaviour.NOTES);
    require(
        needed.isAt(level),
        "'%s' is a note that peers of 0.4 cannot store; send it only if the claimed task has a 'level' of at least %s",
        note.name(),
        needed.level());
    if (note.kind() == EntryKind.UNCANCELLABLE) {
      checkName(note.value().asUtf8(), true, "a step or a child");
    } else if (note.kind() == EntryKind.CACHED) {
      require(
          CachedPart.sizeIn(note.value()).isPresent(),
          "the value '%.100s' of '%s' is no number; send how many entries of the history the worker has",
          note.value().asUtf8(),
          note.name());
    } else if (note.isTag()) {
      require(
          Bytes.utf8(note.value().asUtf8()).equals(note.value()),
          "the value of '%s' is not UTF-8; give the tag a text",
          note.name());
      String value = note.kind() == EntryKind.TAG ? note.value().asUtf8() : "any";
      Tags.refusal(Map.of(note.kind().subjectOf(note.name()), value))
          .ifPresent(why -> require(false, "%s", why));
      return;
    }
    int max = note.kind().maxNoteBytes();
    require(
        note.value().length() <= max,
        "'%s' has %d bytes, more than %d; %s",
        note.name(),
        note.value().length(),
        max,
        note.isChunk() ? "emit it in parts" : "leave the note out");
  }

  private static void checkChild(String name, String check) {
    checkName(name, EntryKind.of(name).isChild(), "a child, such as child:pay or run:1");
    String call = name.substring(name.indexOf(':') + 1);
    Task.checkStep(CallName.nameOf(call));
    checkName(name, CallName.isValid(call), "a child with an id of at most 64 characters");
    require(
        CHECK.matcher(check).matches(),
        "the check of '%s' is not 1 to 120 letters, digits, '.', '_', '/' or '-'",
        name);
  }

  private static void check(StepRequest request) {
    if (request instanceof StepRequest.Child it) {
      checkChild(it.name(), it.check());
    } else if (((StepRequest.Plain) request).command() instanceof StepCommand.RefuseChild it) {
      checkChild(it.name(), it.check());
    } else if (((StepRequest.Plain) request).command() instanceof StepCommand.StartTimer it) {
      checkName(
          it.name(), EntryKind.of(it.name()).isTimer(), "a timer, such as timer:late or sleep:1");
      require(
          it.millis() >= 0 && it.millis() <= MAX_MILLIS,
          "timer '%s' takes %d ms; choose 0 to 1,000 years",
          it.name(),
          it.millis());
      require(
          it.note().length() <= MAX_NOTE,
          "the note of timer '%s' has %d characters; shorten it to %d",
          it.name(),
          it.note().length(),
          MAX_NOTE);
    } else {
      StepCommand.Store it = (StepCommand.Store) ((StepRequest.Plain) request).command();
      if (it.kind() != EntryKind.SEND) { // its name has several parts, and may be longer
        checkName(it.name(), it.kind().isStoredByHandler(), "an entry that a handler may store");
      }
      int max =
          EntryKind.STATE.matches(it.name()) ? History.MAX_STATE_BYTES : History.MAX_VALUE_BYTES;
      require(
          it.value().length() <= max,
          "'%s' has %d bytes, more than %d; store it elsewhere and return its name",
          it.name(),
          it.value().length(),
          max);
    }
  }

  static void checkName(String name, boolean isOfKind, String kind) {
    require(
        isOfKind && ENTRY.matcher(name).matches(),
        "'%s' is not the name of %s; see the entries in runtime/docs/internals/histories.md",
        RunTexts.shortenProgress(name),
        kind);
  }

  @SuppressWarnings("AnnotateFormatMethod")
  static void require(boolean holds, String message, Object... values) {
    if (!holds) {
      throw new InvalidTaskException(message.formatted(values));
    }
  }
}
