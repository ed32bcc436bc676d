package dev.mesh.task.replay.host;

import static dev.mesh.task.replay.host.ReportChecks.checkName;
import static dev.mesh.task.replay.host.ReportChecks.require;

import dev.mesh.protocols.directory.Behaviour;
import dev.mesh.protocols.tasks.history.Announcement;
import dev.mesh.protocols.tasks.history.EntryKind;
import dev.mesh.protocols.tasks.history.EntryNames;
import dev.mesh.protocols.tasks.history.FixMark;
import dev.mesh.protocols.tasks.history.StepCommand.Store;
import dev.mesh.protocols.tasks.history.TryNote;
import dev.mesh.protocols.tasks.messages.WorkerReport.Outcome;
import java.util.EnumSet;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;

/** The part of {@link ReportChecks} for the requests by which an exact task stops and undoes. */
final class EndingChecks {
  private static final Set<EntryKind> KINDS =
      EnumSet.of(
          EntryKind.ANNOUNCED,
          EntryKind.UNWIND,
          EntryKind.UNWIND_CALL,
          EntryKind.UNDONE,
          EntryKind.STANDS,
          EntryKind.LOST,
          EntryKind.STOP,
          EntryKind.SEND,
          EntryKind.SETTLED,
          EntryKind.FIX,
          EntryKind.DECIDED,
          EntryKind.TRY);
  private static final Map<EntryKind, Behaviour> OF_LEVEL_5 =
      Map.of(
          EntryKind.STANDS,
          Behaviour.STANDING_WORK,
          EntryKind.FIX,
          Behaviour.WAITS_FOR_FIX,
          EntryKind.DECIDED,
          Behaviour.WAITS_FOR_FIX,
          EntryKind.TRY,
          Behaviour.TRY_REPORTS);

  private static final Pattern REASON = Pattern.compile("(?s)cancel|return|failure .*");
  private static final Pattern NUMBER = Pattern.compile("[1-9][0-9]{0,8}");

  private EndingChecks() {}

  static void check(StepRequest request, RunOutput report, int level) {
    if (request instanceof StepRequest.Child child && child.isOwned()) {
      require(
          Behaviour.WAITS_FOR_FIX.isAt(level),
          "peers of 0.6 do not know the field 'owned' of '%.270s'; send it only if the claimed task has a 'level' of at least %d",
          child.name(),
          Behaviour.WAITS_FOR_FIX.level());
    } else if (request instanceof StepRequest.Plain plain
        && KINDS.contains(plain.command().kind())) {
      require(
          Behaviour.ENDINGS.isAt(level),
          "peers of 0.5 cannot store '%.270s'; send it only if the claimed task has a 'level' of at least %d",
          request.entry(),
          Behaviour.ENDINGS.level());
      Behaviour needed = OF_LEVEL_5.getOrDefault(plain.command().kind(), Behaviour.ENDINGS);
      require(
          needed.isAt(level),
          "peers of 0.6 cannot store '%.270s'; send it only if the claimed task has a 'level' of at least %d",
          request.entry(),
          needed.level());
      if (plain.command() instanceof Store it) {
        checkSubject(it.name(), it.kind());
        checkValue(it, report);
      }
    }
  }

  private static void checkSubject(String name, EntryKind kind) {
    EntryKind subject = kind.kindOfSubject(name);
    switch (kind) {
      case ANNOUNCED, UNDONE, STANDS ->
          checkName(
              name,
              subject.isChild() || (subject == EntryKind.STEP && !name.equals(kind.entry())),
              "an entry about a step or a child");
      case STOP ->
          checkName(
              name,
              subject.isChild() || (subject == EntryKind.STEP && !name.equals(kind.entry())),
              "the cancel of a child or a step, such as stop:child:pay or stop:pay");
      case UNWIND_CALL ->
          checkName(
              name,
              NUMBER.matcher(kind.subjectOf(name)).matches(),
              "an unwinding, such as unwind:1");
      case SEND ->
          require(
              EntryNames.Send.of(name).isPresent(),
              "'%.270s' is not the name of a signal to a child; name it like send:child:pay:approve:1",
              name);
      default -> {}
    }
  }

  private static void checkValue(Store request, RunOutput report) {
    switch (request.kind()) {
      case ANNOUNCED ->
          checkText(request, Announcement.FORM, "'KEY undo', 'KEY once' or 'KEY undo once'");
      case UNWIND -> checkText(request, REASON, "'cancel', 'return' or 'failure ERROR'");
      case FIX ->
          require(
              FixMark.ofNote(request.value()).isPresent(),
              "'%s' has the value '%.100s'; give it 'kind' or 'parent', and perhaps ' counted'",
              request.name(),
              request.value().asUtf8());
      case TRY ->
          require(
              TryNote.read(request.value()).isPresent(),
              "'%s' has the value '%.100s'; give it 'good', 'none', 'failed ERROR' or 'last ERROR'",
              request.name(),
              request.value().asUtf8());
      case SETTLED ->
          require(
              report.outcome().isFailure()
                  ? request.equals(Store.SETTLED)
                  : report.outcome() == Outcome.SUCCESS && request.equals(Store.SETTLED_CANCEL),
              "'%s' with the value '%.100s' does not fit this report; send it empty with a failure, or as 'cancelled' with an empty result",
              request.name(),
              request.value().asUtf8());
      default -> {}
    }
  }

  private static void checkText(Store request, Pattern form, String forms) {
    String text = request.value().asUtf8();
    require(
        form.matcher(text).matches(),
        "'%s' has the value '%.100s'; give it %s",
        request.name(),
        text,
        forms);
  }
}
