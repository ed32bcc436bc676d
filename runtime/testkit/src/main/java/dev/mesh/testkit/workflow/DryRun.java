package dev.mesh.testkit.workflow;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.data.Compat;
import dev.mesh.protocols.tasks.history.EntryKind;
import dev.mesh.protocols.tasks.history.EntryNames;
import dev.mesh.protocols.tasks.history.History;
import dev.mesh.protocols.tasks.history.StepCommand;
import dev.mesh.protocols.tasks.history.WaitNote;
import dev.mesh.protocols.tasks.messages.WorkerReport.Outcome;
import dev.mesh.task.PayloadReader;
import dev.mesh.task.TaskHandler;
import dev.mesh.task.checks.DryHost;
import dev.mesh.task.json.runs.Claiming;
import dev.mesh.task.replay.HandlerRun;
import dev.mesh.task.replay.host.RunOutput;
import dev.mesh.task.replay.host.StepRequest;
import dev.mesh.task.usercode.Interceptors;
import dev.mesh.workflow.KindHandler;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Hosts one run of an exported task. */
final class DryRun extends DryHost {
  /** The reason why a task would stop, or why the replay cannot know that. */
  record Finding(boolean stops, String why) {
    static Optional<Finding> stop(String why) {
      return Optional.of(new Finding(true, why));
    }

    static Optional<Finding> doubt(String why) {
      return Optional.of(new Finding(false, why));
    }
  }

  private final UnreadValues unread = new UnreadValues();
  private final Claiming.Run claim;
  private final HandlerRun run;

  /** The entries of the handler's latest wait. */
  private volatile List<String> awaited = List.of();

  /** Whether the run has taken the new way at a version that the task has no mark of. */
  private volatile boolean hasNewVersion;

  /** The note with the stack of the handler's exception, if this run has made one. */
  private volatile Optional<Bytes> stack = Optional.empty();

  /** Says why the run has set a signal aside that the task's own code may still read. */
  private volatile Optional<String> misfit = Optional.empty();

  private Compat compat = Compat.RELEASE_05;

  DryRun(Claiming.Run claim, Map<String, Bytes> values, Interceptors interceptors) {
    super(
        claim.featureLevel(),
        Compat.RELEASE_05,
        interceptors,
        it ->
            Optional.of(
                Objects.requireNonNull(values.get(it.name()), "the export lacks this value")));
    this.claim = claim;
    this.run = begin(inputOf(claim.task(), claim.steps()));
  }

  /** Chooses the release whose behaviour the handler gets, and returns this run. */
  DryRun with(Compat chosen) {
    compat = chosen;
    return this;
  }

  /**
   * Returns nothing if the task would go on with this handler.
   *
   * @param hasBegun if false, the handler is not called, because it may work without steps
   * @param signals the names of the signals that the task waits for
   */
  Optional<Finding> check(TaskHandler handler, boolean hasBegun, List<String> signals) {
    Optional<TaskHandler> reader = payloadReaderOf(handler);
    reader.ifPresent(any -> unread.noteRead(UnreadValues.PAYLOAD));
    Optional<RunOutput> end =
        (hasBegun ? Optional.of(handler) : reader).map(run::run).filter(any -> !run.isStopped());
    Outcome outcome = end.map(RunOutput::outcome).orElse(Outcome.STEP);
    end.ifPresent(it -> store(it.requests()));
    if (outcome.isFailure() && hasBegun && run.hasMetWholeHistory()) {
      return judgeFailure(end.orElseThrow().output().asUtf8());
    } else if (outcome.isFailure() || outcome == Outcome.WRONG_VERSION) {
      return Finding.stop(end.orElseThrow().output().asUtf8());
    } else if (end.isPresent()) {

      awaited =
          outcome == Outcome.SUSPENDED
              ? History.Wait.fromBytes(end.get().output()).entries()
              : List.of();
    }
    return misfit
        .or(() -> lostWait(signals))
        .flatMap(Finding::stop)
        .or(() -> unread.check(valuesLeftAfter(outcome)))
        .or(() -> hasBegun ? openVersion(signals) : unreplayedCall());
  }

  /** Lets a failure pass if the task has had it before, because the code has not caused it. */
  private Optional<Finding> judgeFailure(String error) {
    List<Claiming.Entry> entries = claim.steps();
    if (entries.stream()
        .anyMatch(it -> EntryKind.DEFECT.matches(it.name()) && !it.value().isEmpty())) {
      return Finding.stop("it would still wait for a fix: " + error);
    }
    boolean hasFailed =
        !entries.isEmpty() && EntryKind.RETRIED.matches(entries.get(entries.size() - 1).name());
    Optional<String> before =
        entries.stream()
            .filter(it -> EntryKind.STACK.matches(it.name()))
            .findFirst()
            .flatMap(it -> firstLineOf(it.value()));
    Optional<String> now = stack.flatMap(DryRun::firstLineOf);
    if ((hasFailed && run.hasThrownFailureOfCall()) || (now.isPresent() && now.equals(before))) {
      return Optional.empty();
    }
    return hasFailed && (before.isEmpty() || now.isEmpty())
        ? Finding.doubt("it would fail again, perhaps as before: " + error)
        : Finding.stop(error);
  }

  private static Optional<String> firstLineOf(Bytes stack) {
    return stack.asUtf8().lines().findFirst();
  }

  /** An export lacks the wait that a signal has just ended, and a version depends on that wait. */
  private Optional<Finding> openVersion(List<String> signals) {
    Set<String> names =
        claim.steps().stream().map(Claiming.Entry::name).collect(Collectors.toSet());
    boolean mayBeWoken =
        signals.isEmpty()
            && names.stream()
                .anyMatch(it ->
                    EntryKind.SIGNAL.matches(it)
                        && Stream.of(EntryKind.TAKEN, EntryKind.HEARD, EntryKind.ASIDE)
                            .noneMatch(mark -> names.contains(mark.entry(it))));
    return hasNewVersion && mayBeWoken
        ? Finding.doubt("a signal may just have woken it, so its answer to a version is open")
        : Optional.empty();
  }

  /** Returns the values that a later run could still read. */
  private List<Claiming.Entry> valuesLeftAfter(Outcome outcome) {
    List<Claiming.Entry> left = new ArrayList<>(claim.steps());
    left.add(0, new Claiming.Entry(UnreadValues.PAYLOAD, claim.task().payload()));
    left.removeIf(it ->
        outcome == Outcome.SUCCESS
            || (outcome == Outcome.CONTINUED && !EntryKind.SIGNAL.matches(it.name())));
    return left;
  }

  private Optional<Finding> unreplayedCall() {
    return claim.steps().stream()
        .map(Claiming.Entry::name)
        .filter(it -> !it.equals(EntryNames.EXACT))
        .filter(it -> EntryKind.STEP.matches(it) || EntryKind.VERSION.matches(it))
        .findFirst()
        .flatMap(it ->
            Finding.doubt(
                "it has '%s', but no step or wait of its own, so its handler was not called"
                    .formatted(it)));
  }

  private Optional<String> lostWait(List<String> signals) {
    if (History.Wait.forAny(awaited).isWide()) {
      return Optional.empty();
    }
    return signals.stream()
        .filter(it ->
            awaited.stream()
                .filter(EntryKind.SIGNAL::matches)
                .map(EntryNames::signalOf)
                .noneMatch(it::equals))
        .findFirst()
        .map(it ->
            "it waits for the signal '%s', which the handler no longer awaits at that point; keep that wait for older tasks (steps.version tells them apart)"
                .formatted(it));
  }

  /** Returns a stand-in that only reads the payload; empty if the handler declares no type. */
  private Optional<TaskHandler> payloadReaderOf(TaskHandler handler) {
    if (handler instanceof KindHandler<?, ?> typed) {
      return Optional.of(payloadReaderOfKind(typed));
    } else if (handler instanceof PayloadReader reader) {
      return Optional.of(task -> {
        reader.readPayload(task);
        throw halt();
      });
    }
    return Optional.empty();
  }

  private <P, R> TaskHandler payloadReaderOfKind(KindHandler<P, R> typed) {
    return new KindHandler<>(
        typed.kind(),
        (payload, steps) -> {
          if (typed.handler() instanceof PayloadReader reader) {
            reader.readPayload(steps);
          }
          throw halt();
        });
  }

  @Override
  public void noteType(String entry, BiConsumer<String, Bytes> check) {
    unread.noteType(entry, check);
  }

  @Override
  public void noteRead(String entry) {
    unread.noteRead(entry);
  }

  @Override
  public void store(List<StepRequest> requests) {
    for (StepRequest request : requests) {
      if (request instanceof StepRequest.Plain plain
          && plain.command() instanceof StepCommand.Store it) {
        if (EntryKind.NOTE.matches(it.name())) {
          awaited = WaitNote.fromBytes(it.value()).awaited();
        } else if (EntryKind.VERSION.matches(it.name())) {
          hasNewVersion = true;
        } else if (EntryKind.ASIDE.matches(it.name())) {
          misfit =
              Optional.of(
                  "the handler cannot use '%s': %s"
                      .formatted(EntryKind.ASIDE.subjectOf(it.name()), it.value().asUtf8()));
        } else if (EntryKind.STACK.matches(it.name())) {
          stack = Optional.of(it.value());
        }
      }
    }
  }

  @Override
  public Compat compat() {
    return compat;
  }

  @Override
  public void warn(String message) {
    KitLog.warn("Task '%s': %s".formatted(claim.task().id(), message));
  }
}
