package dev.mesh.protocols.tasks.simulation;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.activity.Demand;
import dev.mesh.protocols.tasks.activity.WorkerView;
import dev.mesh.protocols.tasks.history.EntryKind;
import dev.mesh.protocols.tasks.history.HistoryEntry;
import dev.mesh.protocols.tasks.ledger.TaskGroup;
import dev.mesh.protocols.tasks.ledger.TaskRecord;
import dev.mesh.protocols.tasks.ledger.TaskRecord.End;
import dev.mesh.protocols.tasks.ledger.TaskRecord.Status;
import dev.mesh.protocols.tasks.messages.Answer;
import dev.mesh.protocols.tasks.messages.Answer.Reason;
import dev.mesh.protocols.tasks.messages.Call;
import dev.mesh.protocols.tasks.messages.Call.Phase;
import dev.mesh.protocols.tasks.messages.ContentCall;
import dev.mesh.protocols.tasks.messages.KeyCall;
import dev.mesh.protocols.tasks.messages.OperatorCall;
import dev.mesh.protocols.tasks.messages.WorkerCall;
import dev.mesh.protocols.tasks.messages.WorkerReport.Result;
import dev.mesh.protocols.tasks.simulation.Coverage.Situation;
import dev.mesh.protocols.tasks.simulation.Scenario.Feature;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;

/**
 * Compares the answers of one ledger to the {@link Model}, at the moment at which its leader sends
 * them.
 */
final class AnswerChecks {
  private static final Pattern HANDLER_ENTRY =
      Pattern.compile("(s|undo)\\d+-\\d+|(start|taken|first|reply|failed|cancelled):.*");

  private final World world;
  private final Model model;
  private final SimulatedLedger ledger;
  private final ListChecks lists;
  private final Map<ModelTask, Long> firstSubmissions = new HashMap<>();

  AnswerChecks(World world, SimulatedLedger ledger) {
    this.world = world;
    this.model = world.model;
    this.ledger = ledger;
    this.lists = new ListChecks(world, ledger);
  }

  void check(Call call, Answer answer) {
    world.coverage.add(answer.getClass());
    if (call instanceof Call.Submit it && it.again().isPresent()) {
      new ReusedIdChecks(world, ledger).checkAnswer(it, answer);
    }
    if (answer instanceof Answer.Found it) {
      checkFound(call, it.task().record());
    } else if (answer instanceof Answer.Taken && call instanceof Call.Submit it) {
      assertEquals(it.content(), model.find(it.id()).orElseThrow().content);
    } else if (answer instanceof Answer.Taken && call instanceof WorkerCall.FinishBriefly it) {
      checkTaken(it.finish().result());
    } else if (answer instanceof Answer.Refused it) {
      checkRefusal(call, it);
    } else if (answer instanceof Answer.History && call instanceof WorkerCall.ReadSteps it) {
      assertTrue(model.find(it.id()).orElseThrow().accepts(it.token()), "a stale run reads steps");
    } else if (answer instanceof Answer.History page
        && call instanceof OperatorCall.ReadHistory it) {
      checkHistory(model.find(it.id()).orElseThrow(), it.from(), page);
    } else if (answer instanceof Answer.Taken && call instanceof OperatorCall.RepairTask it) {
      assertTrue(model.repairs.contains(it.repair().by()), "a confirmed repair was not done");
    } else if (answer instanceof Answer.FoundKey it) {
      world.keys.checkView(it.key());
    } else if (answer instanceof Answer.KeySpace it) {
      new KeySpaceChecks(world, ledger).checkSpace(it);
    } else if (answer instanceof Answer.Keys it) {
      new KeySpaceChecks(world, ledger).checkList((KeyCall.ListKeys) call, it);
    } else if (answer instanceof Answer.Limits it) {
      assertEquals(
          ledger.checks.enforcedOverrides(),
          it.limits().stream().flatMap(use -> use.ofOperator().stream()).toList());
    } else if (answer instanceof Answer.Queue it) {
      new KeySpaceChecks(world, ledger).checkQueue((KeyCall.ListQueue) call, it);
    } else if (answer instanceof Answer.Backlogs it) {
      lists.checkBacklogs(call instanceof KeyCall.GetBacklogsOf of ? of.prefix() : "", it);
    } else if (answer instanceof Answer.CompatKinds it) {
      assertEquals(List.copyOf(ledger.checks.kindsOf04), it.kinds());
    } else if (answer instanceof Answer.Workers it) {
      assertEquals(List.copyOf(ledger.checks.drains), it.drains());
      assertEquals(
          ledger.openTasks().filter(task -> task.isHeld).count(),
          it.demands().stream().mapToLong(Demand::running).sum());
      assertEquals(
          ledger.openTasks().filter(task -> task.isHeld && task.award.worker.isOutside()).count(),
          it.workers().stream()
              .filter(worker -> worker.id().isOutside())
              .mapToLong(WorkerView::running)
              .sum());
    } else if (answer instanceof Answer.Teams it) {
      assertEquals(
          List.copyOf(ledger.checks.teams),
          it.teams().stream().map(use -> use.team().name()).toList());
    } else if (answer instanceof Answer.Retentions it) {
      assertEquals(List.copyOf(ledger.checks.retentions.byKind().values()), it.kinds());
    } else if (answer instanceof Answer.Ends it) {
      ledger.checks.exports.checkPage(it);
    } else if (answer instanceof Answer.Paused it) {
      assertEquals(List.copyOf(ledger.checks.paused.keySet()), it.kinds());
    } else if (answer instanceof Answer.FoundGroup it) {
      lists.checkGroup(
          call instanceof Call.GetGroup get ? get.group() : ((Call.CancelGroup) call).group(),
          it.group());
    } else if (answer instanceof Answer.Groups it) {
      it.groups().forEach(lists::checkGroup);
    } else if (answer instanceof Answer.Counted it) {
      lists.checkCounts(it);
    } else if (answer instanceof Answer.Listed it) {
      lists.checkList(call, it);
    } else if (answer instanceof Answer.Ready it) {
      it.ready()
          .forEach(task ->
              assertEquals(Phase.QUEUED, ListChecks.phaseOf(model.find(task.id()).orElseThrow())));
      it.held().forEach(task -> assertTrue(model.find(task.id()).orElseThrow().isHeld));
    }
  }

  /** Only a result that has completed its task is confirmed without that task. */
  private void checkTaken(Result result) {
    assertTrue(
        !result.outcome().isAnsweredWithTask()
            || model
                .endingsSince(result.id(), ledger.checks.entryBeganAt)
                .anyMatch(it -> it.status == Status.COMPLETED),
        () -> result + " is confirmed, and has not completed its task");
  }

  private static boolean isBrief(Call call) {
    return call instanceof Call.Glance
        || call instanceof ContentCall.GetReply
        || (call instanceof ContentCall.Signal signal && signal.isBrief())
        || (call instanceof ContentCall.SignalOrStart start && start.signal().isBrief());
  }

  /** A pass knows its task by this time. */
  private void checkFirstSubmission(Call call, ModelTask task, TaskRecord found) {
    if (ledger.isAtLevel4() && !isBrief(call)) {
      long first = firstSubmissions.computeIfAbsent(task, any -> found.firstSubmittedAt());
      assertEquals(first, found.firstSubmittedAt(), () -> task + " has lost its first submission");
    }
  }

  private void checkFound(Call call, TaskRecord found) {
    if (call instanceof Call.Get && found.content().payload().isEmpty() && isAbsentCleanup(found)) {
      return;
    }
    ModelTask task = model.latest(found.id()).orElseThrow();
    if (call instanceof ContentCall.Signal it && !it.id().equals(found.id())) {
      world.coverage.add(Coverage.Situation.SIGNAL_TO_CLEANUP);
      assertEquals(it.id(), task.cleansUpAfter.id);
    }
    if (found.isOpen()) {
      checkFirstSubmission(call, task, found);
      assertTrue(
          task.isOpen() && task.isHeld == found.isHeld(), () -> task + " is shown as " + found);
      assertEquals(
          task.award == null ? 0 : task.award.token,
          found.award().map(it -> it.token()).orElse(0L));
      assertEquals(
          isBrief(call) && found.history().entries().isEmpty() ? Bytes.EMPTY : task.state,
          found.history().find(EntryKind.STATE).map(HistoryEntry::result).orElse(Bytes.EMPTY));
      assertFalse(
          (call instanceof Call.Cancel || call instanceof Call.CancelIfOpen)
              && task.endings.isEmpty()
              && !task.isProxy()
              && model.withId(task.id).size() == 1,
          () -> task + " outlives its cancel");
    } else {
      End end = found.end().orElseThrow();
      assertTrue(
          model
              .endingsSince(task.id, ledger.checks.entryBeganAt)
              .anyMatch(it -> it.status == end.status() && it.output.equals(end.output())),
          () -> task + " is shown as " + found);
    }
    if (call instanceof ContentCall.SignalOrStart it) {
      checkReceived(it.signal());
    } else if (call instanceof ContentCall.Signal it
        && model.endingsSince(task.id, 0).findAny().isEmpty()) {
      checkReceived(new ContentCall.Signal(0, task.id, it.name(), it.signalId(), it.value()));
    }
    if (!found.isOpen() && !found.isFailedOrStuck() && !task.isOpen()) {
      assertEquals(task.tags, found.content().readTags().all(), task::toString);
      assertEquals(task.spec.headers(), found.content().readHeaders(), task::toString);
      checkPreviews(task, found.history().entries());
      checkUntaken(task, found);
    }
  }

  private void checkReceived(ContentCall.Signal sent) {
    assertTrue(
        model.withId(sent.id()).stream()
            .flatMap(it -> it.received.stream())
            .anyMatch(it -> it.value().equals(sent.value())),
        () -> sent.id() + " lacks an acknowledged signal");
  }

  /** Checks the first page of a history against the handler's entries and the signals. */
  private void checkHistory(ModelTask task, int from, Answer.History page) {
    world.coverage.addIf(page.isCut(), Situation.HISTORY_IN_PAGES);
    Map<String, Bytes> signals = new LinkedHashMap<>();
    task.generation.signalEntries().forEach((entry, it) -> signals.put(entry, it.value()));
    Map<String, Bytes> steps = new LinkedHashMap<>(task.generation.stored);
    steps.remove(EntryKind.BEGUN.entry());
    Map<String, Bytes> shownSignals = new LinkedHashMap<>();
    Map<String, Bytes> shownSteps = new LinkedHashMap<>();
    for (HistoryEntry step : page.entries()) {
      if (EntryKind.SIGNAL.matches(step.name())) {
        shownSignals.put(step.name(), world.values.asSent(step.result()));
      } else if (HANDLER_ENTRY.matcher(step.name()).matches()) {
        shownSteps.put(
            step.name(),
            EntryKind.START.matches(step.name())
                ? Bytes.EMPTY
                : world.values.asSent(step.result()));
      }
    }
    boolean isWhole = from == 0 && !page.isCut();
    for (List<Map<String, Bytes>> pair :
        List.of(List.of(signals, shownSignals), List.of(steps, shownSteps))) {
      List<Map.Entry<String, Bytes>> all = List.copyOf(pair.get(0).entrySet());
      List<Map.Entry<String, Bytes>> shown = List.copyOf(pair.get(1).entrySet());
      assertTrue(
          isWhole ? all.equals(shown) : Collections.indexOfSubList(all, shown) >= 0,
          () -> "%s has %s, not %s".formatted(task, shown, all));
    }
  }

  /** Returns whether an answer stands for a clean-up that a stopped task does not have. */
  private boolean isAbsentCleanup(TaskRecord found) {
    Optional<ModelTask> stopped =
        model.find(found.id().replaceFirst(":cleanup$", "")).filter(ModelTask::isStopped);
    if (stopped.isEmpty() || ledger.knows(found.id())) {
      return false;
    }
    assertFalse(
        stopped.get().hasCleanup && !mayBeGone(found.id()), () -> found.id() + " is hidden");
    world.coverage.addIf(!found.isOpen(), Coverage.Situation.CLEANUP_NOT_NEEDED);
    return true;
  }

  /** Checks the count of the signals that no handler takes. */
  private void checkUntaken(ModelTask task, TaskRecord found) {
    if (world.scenario.level2At() == 0
        && !task.isOpen()
        && !found.history().has(EntryKind.OMITTED)) {
      int sent = task.generation.signalsNamed("unread").size();
      world.coverage.addIf(sent > 0, Coverage.Situation.UNTAKEN_SIGNAL);
      assertEquals(sent > 0, found.history().has("untaken:unread"), () -> task + " shows " + found);
    }
  }

  private void checkPreviews(ModelTask task, List<HistoryEntry> previews) {
    // The previews of a task that no page has are made with the bounds of real peers.
    boolean isOnPage = !task.hasOwnRetention && !mayBeGone(task.id);
    Set<String> alwaysShown =
        Set.of("note:warnings", "outran:", "successors:", "original:", "unread:", "cleanup:");
    long counted = previews.stream().filter(it -> !alwaysShown.contains(it.name())).count();
    assertTrue(
        !isOnPage || counted <= world.scenario.bounds().previews(),
        () -> task + " shows " + previews);
    for (HistoryEntry preview : previews) {
      Bytes stored = task.generation.stored.getOrDefault(preview.name(), Bytes.EMPTY);
      world.coverage.addIf(
          EntryKind.OMITTED.matches(preview.name()), Coverage.Situation.OMITTED_PREVIEWS);
      world.coverage.addIf(
          preview.result().length() < stored.length(), Coverage.Situation.CUT_PREVIEW);
    }
  }

  private void checkRefusal(Call call, Answer.Refused refusal) {
    world.coverage.add(refusal.reason());
    if (refusal.reason() == Reason.KEY_FULL) {
      String key =
          Callers.idIn(call)
              .orElseGet(() -> ((ContentCall.SignalOrStart) call).signal().id())
              .split("~", 2)[0];
      long open = ledger.openTasks().filter(it -> it.key().equals(Optional.of(key))).count();
      assertTrue(open >= world.scenario.bounds().keyQueue(), refusal::message);
    } else if (refusal.reason() == Reason.NO_ROOM) {
      assertTrue(world.scenario.has(Feature.SMALL_DISK), refusal::message);
    } else if (refusal.message().contains("since the preview")) {
      world.coverage.add(Situation.OUTDATED_PREVIEW);
    } else if (call instanceof OperatorCall.ReadHistory it
        && refusal.message().contains("only previews")) {
      assertTrue(
          !model.find(it.id()).orElseThrow().hasEndedAtLevel2
              || mayBeGone(it.id())
              || !hasHistory(it.id()),
          refusal::message);
    } else if (refusal.reason() == Reason.FULL) {
      boolean isByLines = refusal.message().contains("combinations");
      world.coverage.add(
          isByLines ? Coverage.Situation.TOO_MANY_LINES : Coverage.Situation.FULL_DISK_SHARE);
      assertTrue(
          isByLines ? world.scenario.hasFewLines() : world.scenario.has(Feature.SMALL_DISK),
          refusal::message);
    } else if (refusal.reason() == Reason.NOT_FOUND && call instanceof Call.GetGroup it) {
      lists.checkGroup(it.group(), TaskGroup.EMPTY);
    } else if (refusal.reason() == Reason.NOT_FOUND || refusal.reason() == Reason.GONE) {
      Optional<ModelTask> task = Callers.idIn(call).flatMap(model::find);
      world.coverage.addIf(task.isPresent(), Coverage.Situation.DROPPED_TASK);
      assertTrue(
          task.map(ledger.checks.retentions::mayBeGone).orElse(true),
          () -> task + " is lost: " + refusal);
    }
  }

  private boolean hasHistory(String id) {
    ModelTask task = model.find(id).orElseThrow();
    return !task.generation.stored.isEmpty() || !task.generation.signals.isEmpty();
  }

  private boolean mayBeGone(String id) {
    return model.find(id).map(ledger.checks.retentions::mayBeGone).orElse(true);
  }
}
