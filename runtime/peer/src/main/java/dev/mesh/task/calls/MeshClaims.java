package dev.mesh.task.calls;

import dev.mesh.clock.MeshClock;
import dev.mesh.failures.Failures;
import dev.mesh.lock.LockException;
import dev.mesh.lock.service.KeptSession;
import dev.mesh.lock.service.LockService;
import dev.mesh.persistence.Stages;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.directory.Behaviour;
import dev.mesh.protocols.tasks.history.EntryKind;
import dev.mesh.protocols.tasks.history.StepCommand;
import dev.mesh.protocols.tasks.messages.Answer;
import dev.mesh.protocols.tasks.messages.Call;
import dev.mesh.protocols.tasks.messages.Orders.AwardedTask;
import dev.mesh.protocols.tasks.messages.WorkerCall;
import dev.mesh.protocols.tasks.messages.WorkerCall.Load;
import dev.mesh.protocols.tasks.messages.WorkerReport.Outcome;
import dev.mesh.protocols.tasks.messages.WorkerReport.Result;
import dev.mesh.task.InvalidTaskException;
import dev.mesh.task.Task;
import dev.mesh.task.TaskClaims;
import dev.mesh.task.TaskClaims.Claim;
import dev.mesh.task.TaskClaims.Claimed;
import dev.mesh.task.TaskClaims.Preview;
import dev.mesh.task.TaskStatus;
import dev.mesh.task.TaskView;
import dev.mesh.task.TasksException;
import dev.mesh.task.TasksException.Code;
import dev.mesh.task.actor.LedgerClient;
import dev.mesh.task.ledger.StepCommands;
import dev.mesh.task.ledger.TaskContents;
import dev.mesh.task.ledger.TaskViews;
import dev.mesh.task.replay.host.HistoryPage;
import dev.mesh.task.replay.host.ReportChecks;
import dev.mesh.task.replay.host.RunOutput;
import dev.mesh.task.replay.host.RunTexts;
import dev.mesh.task.replay.host.StepClaims;
import dev.mesh.task.replay.host.StepRequest;
import dev.mesh.task.schedule.rules.Run;
import dev.mesh.task.service.TaskSettings;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.Predicate;

/** Implements {@link TaskClaims} with calls to the mesh's ledgers. */
final class MeshClaims implements StepClaims {
  private static final Set<TaskStatus> HELD = EnumSet.of(TaskStatus.AWARDED, TaskStatus.RUNNING);

  private static final Set<TaskStatus> COMPLETED = EnumSet.of(TaskStatus.COMPLETED);

  /** The possible states of an exact task that has undone its work. A clean-up completes. */
  private static final Set<TaskStatus> SETTLED =
      EnumSet.of(TaskStatus.CANCELLED, TaskStatus.EXPIRED, TaskStatus.COMPLETED);

  /** The possible states of a task after a failed attempt. */
  private static final Set<TaskStatus> FAILED = EnumSet.of(TaskStatus.QUEUED, TaskStatus.FAILED);

  private final LedgerClient ledgers;
  private final CallValues values;
  final LockService sessions;
  private final LeaseMargins margins = new LeaseMargins();
  private final RunSessions runs = new RunSessions();
  private final TaskSettings settings;
  private final StepCommands commands;

  MeshClaims(CallValues values, LockService sessions, TaskSettings settings) {
    this.ledgers = values.ledgers();
    this.values = values;
    this.sessions = sessions;
    this.settings = settings;
    this.commands = settings.stepCommands(ledgers::level);
  }

  @Override
  public CompletionStage<List<Claimed>> claim(Claim claim) {
    return claimRuns(claim, Load.UNKNOWN, Optional.empty()).thenCompose(this::tasksOf);
  }

  @Override
  public CompletionStage<List<Claimed>> claim(Claim claim, CompletionStage<?> abandoned) {
    return claimRuns(claim, Load.UNKNOWN, Optional.of(abandoned)).thenCompose(this::tasksOf);
  }

  private CompletionStage<List<Claimed>> tasksOf(List<Run> runs) {
    return Stages.each(runs, run -> ClaimValues.shown(values, run.task()));
  }

  @Override
  public CompletionStage<List<Run>> claimRuns(
      Claim claim, Load load, Optional<CompletionStage<?>> gone) {
    Optional<TasksException> refusal = ledgers.refusal();
    if (refusal.isPresent()) {
      return CompletableFuture.failedStage(refusal.get());
    }
    return claim
        .session()
        .map(id -> renewNow(id).thenCompose(renewed -> claimUnder(id, claim, load, gone)))
        .orElseGet(
            () -> openSession(claim).thenCompose(kept -> claimUnder(kept, claim, load, gone)))
        .exceptionallyCompose(MeshClaims::translate);
  }

  @Override
  public CompletionStage<List<Run>> claimRunsUnderKeptSession(
      Claim claim, Load load, Optional<CompletionStage<?>> gone) {
    if (claim.session().isEmpty() || ledgers.refusal().isPresent()) {
      return claimRuns(claim, load, gone);
    }
    // The renewal only shows whether the session lives, so the search need not wait for it.
    String session = claim.session().get();
    CompletionStage<Void> renewed = renewSession(session);
    ClaimSearch search = new ClaimSearch(ledgers, claim, load, session);
    CompletionStage<List<Run>> found = run(search, session, gone);
    return renewed
        .exceptionallyCompose(failure -> {
          search.abandon();
          return found
              .thenCompose(tasks -> giveBack(search, tasks))
              .thenCompose(none -> CompletableFuture.failedStage(failure));
        })
        .thenCompose(alive -> found)
        .thenCompose(tasks -> unlessGone(search, tasks, gone))
        .exceptionallyCompose(MeshClaims::translate);
  }

  /**
   * Keeps a new session alive while the claim waits. If the claim gets tasks, the claiming program
   * takes over the session; otherwise the session is closed.
   */
  private CompletionStage<List<Run>> claimUnder(
      KeptSession session, Claim claim, Load load, Optional<CompletionStage<?>> gone) {
    return claimUnder(session.id(), claim, load, gone)
        .whenComplete((tasks, failure) -> {
          if (failure == null && !tasks.isEmpty()) {
            session.handOver();
          } else {
            session.close();
          }
        });
  }

  /**
   * Claims tasks, and then renews the session. Returns no tasks if the session has ended during the
   * wait.
   */
  private CompletionStage<List<Run>> claimUnder(
      String session, Claim claim, Load load, Optional<CompletionStage<?>> gone) {
    ClaimSearch search = new ClaimSearch(ledgers, claim, load, session);
    return run(search, session, gone)
        .thenCompose(tasks ->
            renewSession(session)
                .<List<Run>>handle((renewed, failure) -> hasEnded(failure) ? List.of() : tasks))
        .thenCompose(tasks -> unlessGone(search, tasks, gone));
  }

  private CompletionStage<List<Run>> run(
      ClaimSearch search, String session, Optional<CompletionStage<?>> gone) {
    CompletionStage<List<AwardedTask>> found = search.run();
    gone.ifPresent(it -> it.thenRun(search::abandon));
    return found.thenApply(tasks -> tasks.stream().map(it -> runOf(it, session)).toList());
  }

  private static CompletionStage<List<Run>> unlessGone(
      ClaimSearch search, List<Run> tasks, Optional<CompletionStage<?>> gone) {
    return gone.filter(it -> it.toCompletableFuture().isDone()).isPresent()
        ? giveBack(search, tasks)
        : CompletableFuture.completedStage(tasks);
  }

  private static CompletionStage<List<Run>> giveBack(ClaimSearch search, List<Run> tasks) {
    return tasks.isEmpty()
        ? CompletableFuture.completedStage(tasks)
        : search.giveBack().thenApply(answer -> List.of());
  }

  private Run runOf(AwardedTask award, String session) {
    runs.add(award.id(), award.token(), session, MeshClock.monotonicMillis());
    return new Run(
        TaskContents.claimed(award.id(), award.content(), award.attempt(), award.token()),
        new HistoryPage(award.history(), award.isCut()),
        ledgers.level(),
        TaskContents.batchOf(award),
        TaskContents.attemptOf(award));
  }

  private CompletionStage<KeptSession> openSession(Claim claim) {
    long now = MeshClock.monotonicMillis();
    return sessions
        .keep("worker " + claim.worker(), LeaseMargins.timeoutFor(claim.lease()))
        .thenApply(session -> {
          margins.add(session.id(), claim.lease(), now);
          return session;
        });
  }

  /** Renews a session, unless that would make no difference. */
  private CompletionStage<Void> renewSession(String session) {
    return margins.hasMargin(session, MeshClock.monotonicMillis())
        ? CompletableFuture.completedStage(null)
        : renewNow(session);
  }

  private CompletionStage<Void> renewNow(String session) {
    long now = MeshClock.monotonicMillis();
    return sessions.renew(session).thenRun(() -> margins.renewed(session, now));
  }

  private static boolean hasEnded(Throwable failure) {
    return Failures.unwrap(failure) instanceof LockException it
        && it.code() == LockException.Code.NO_SESSION;
  }

  /** Turns the failure of a session into a {@link TasksException}. */
  private static <T> CompletionStage<T> translate(Throwable failure) {
    if (!(Failures.unwrap(failure) instanceof LockException cause)) {
      return CompletableFuture.failedStage(failure);
    }
    return CompletableFuture.failedStage(
        switch (cause.code()) {
          case INVALID -> new InvalidTaskException(cause.getMessage());
          case NO_SESSION, HELD ->
              new TasksException(
                  Code.CONFLICT,
                  "the lease has ended with its session; drop your work, and claim again");
          case TOO_MUCH -> new TasksException(Code.TOO_MUCH, cause.getMessage());
          case UNAVAILABLE -> new TasksException(Code.UNAVAILABLE, cause.getMessage());
        });
  }

  @Override
  public CompletionStage<Ready> ready(Set<String> kinds, Optional<String> session) {
    return listReady(kinds, Optional.empty(), session)
        .thenApply(answer -> new Ready(previews(answer.ready()), previews(answer.held())));
  }

  @Override
  public CompletionStage<Claimable> claimable(
      Set<String> kinds, Set<String> capabilities, Optional<String> session) {
    return listReady(kinds, Optional.of(Set.copyOf(capabilities)), session)
        .thenApply(answer ->
            new Claimable(
                previews(answer.ready()),
                answer.ready().size() > MAX_READY,
                previews(answer.held()),
                answer.held().size() > MAX_READY));
  }

  /** Asks for one task more than a list may have, to learn whether the list is whole. */
  private CompletionStage<Answer.Ready> listReady(
      Set<String> kinds, Optional<Set<String>> capabilities, Optional<String> session) {
    kinds.forEach(Task::checkKind);
    return ledgers
        .callAll(
            number -> new WorkerCall.ListReady(number, kinds, capabilities, session, MAX_READY + 1))
        .thenApply(all -> merge(all.stream().map(Answer.Ready.class::cast).toList()));
  }

  /** Merges the lists of all ledgers by priority. Each ledger's tasks keep their order. */
  private static Answer.Ready merge(List<Answer.Ready> parts) {
    List<Answer.Preview> ready = new ArrayList<>();
    List<Queue<Answer.Preview>> rest = new ArrayList<>();
    parts.forEach(part -> rest.add(new ArrayDeque<>(part.ready())));
    rest.removeIf(Queue::isEmpty);
    while (!rest.isEmpty() && ready.size() <= MAX_READY) {
      ready.add(
          Collections.max(rest, Comparator.comparingInt(it -> it.element().priority())).remove());
      rest.removeIf(Queue::isEmpty);
    }
    return new Answer.Ready(0, ready, parts.stream().flatMap(it -> it.held().stream()).toList());
  }

  private List<Preview> previews(List<Answer.Preview> tasks) {
    return tasks.stream()
        .limit(MAX_READY)
        .map(it -> new Preview(it.id(), it.kind(), it.priority(), values.preview(it.payload())))
        .toList();
  }

  @Override
  public CompletionStage<TaskView> renew(String id, long token, Optional<String> progress) {
    Optional<String> note = progress.map(RunTexts::shortenProgress);
    return renew(id, token, number -> new WorkerCall.Progress(number, id, token, note));
  }

  @Override
  public CompletionStage<TaskView> renewBriefly(String id, long token, Optional<String> progress) {
    Optional<String> note = progress.map(RunTexts::shortenProgress);
    return Behaviour.BRIEF_ANSWERS.isAt(ledgers.level())
        ? renew(id, token, number -> new Call.Glance(number, id, token, note))
        : renew(id, token, progress);
  }

  private CompletionStage<TaskView> renew(String id, long token, Function<Long, Call> call) {
    return change(Task.checkId(id), token, call, HELD)
        .thenCompose(task ->
            renewSession(task).thenCompose(renewed -> values.shown(TaskViews.of(task, true))))
        .exceptionallyCompose(MeshClaims::translate);
  }

  private CompletionStage<Void> renewSession(Answer.TaskView task) {
    return task.record()
        .award()
        .flatMap(award -> award.worker().session())
        .map(this::renewSession)
        .orElse(CompletableFuture.completedStage(null));
  }

  @Override
  public CompletionStage<TaskView> complete(String id, long token, byte[] result) {
    return finish(id, token, Outcome.SUCCESS, Bytes.wrap(result.clone()));
  }

  @Override
  public CompletionStage<TaskView> fail(String id, long token, String error) {
    return finish(id, token, Outcome.FAILURE, Bytes.utf8(error));
  }

  private CompletionStage<TaskView> finish(String id, long token, Outcome how, Bytes output) {
    return report(id, token, new RunOutput(how, output, List.of()))
        .thenApply(Optional::orElseThrow)
        .thenApply(task ->
            values.keepsReferences()
                ? task
                : values.withResult(
                    task, task.result().map(it -> values.needsUpload(output) ? output : it)));
  }

  @Override
  public CompletionStage<Optional<TaskView>> report(String id, long token, RunOutput report) {
    return report(id, token, report, this::finish);
  }

  @Override
  public CompletionStage<Boolean> reportBriefly(String id, long token, RunOutput report) {
    return report(id, token, report, this::finishBriefly);
  }

  /**
   * @param last sends the last part of the report
   */
  private <T> CompletionStage<T> report(
      String id, long token, RunOutput report, Function<Result, CompletionStage<T>> last) {
    checkToken(token);
    return ClaimValues.resultOf(report)
        .flatMap(it -> settings.sizeRefusal("the result of task", id, it, ledgers.level()))
        .map(CompletableFuture::<T>failedStage)
        .orElseGet(
            () -> ClaimValues.send(values, id, report, stored -> send(id, token, stored, last)));
  }

  private <T> CompletionStage<T> send(
      String id, long token, RunOutput report, Function<Result, CompletionStage<T>> last) {
    RunOutput checked = withinMaxResult(ReportChecks.check(report, ledgers.level()));
    List<Result> parts = commands.resultOf(Task.checkId(id), token, checked).parts();
    CompletionStage<?> stored = CompletableFuture.completedStage(null);
    for (Result part : parts.subList(0, parts.size() - 1)) {
      stored =
          stored.thenCompose(any ->
              ledgers.call(
                  ledgers.ledgerOf(id),
                  number -> new WorkerCall.Finish(number, part),
                  Duration.ZERO));
    }
    return stored.thenCompose(any -> last.apply(parts.get(parts.size() - 1)));
  }

  /** Saves the ledger the search for a completed task, if this peer knows the run's session. */
  private CompletionStage<Boolean> finishBriefly(Result result) {
    if (!result.outcome().isAnsweredWithTask()) {
      return store(result);
    }
    Optional<String> session = runs.sessionOf(result.id(), result.token());
    if (result.outcome() != Outcome.SUCCESS
        || session.isEmpty()
        || !Behaviour.BRIEF_FINISH.isAt(ledgers.level())) {
      return finish(result).thenApply(task -> false);
    }
    return ledgers
        .call(
            ledgers.ledgerOf(result.id()),
            number -> new WorkerCall.FinishBriefly(new WorkerCall.Finish(number, result)),
            Duration.ZERO)
        .thenApply(answer -> {
          if (answer instanceof Answer.Found it) {
            // A copy of this call may have completed the task.
            checkEffect(it.task(), result.token(), statesAfter(result));
          }
          renewSession(session.get());
          return false;
        });
  }

  /** Drops a result of the batch that is too large, so that its task fails in a run of its own. */
  private RunOutput withinMaxResult(RunOutput report) {
    Predicate<StepRequest> fits =
        request ->
            !(request instanceof StepRequest.Plain plain
                && plain.command() instanceof StepCommand.Store it
                && EntryKind.BATCH_RESULT.matches(it.name())
                && it.value().length() > settings.maxPayload());
    return new RunOutput(
        report.outcome(), report.output(), report.requests().stream().filter(fits).toList());
  }

  private CompletionStage<Optional<TaskView>> finish(Result result) {
    String id = result.id();
    long token = result.token();
    Outcome how = result.outcome();
    Function<Long, Call> finish = number -> new WorkerCall.Finish(number, result);
    if (!how.isAnsweredWithTask()) {
      return store(result).thenApply(isStopping -> Optional.empty());
    }
    return change(id, token, finish, statesAfter(result))
        .thenApply(task -> {
          renewSession(task); // the program may hold other tasks under this session
          return Optional.of(TaskViews.of(task, true));
        });
  }

  /** Sends a report after which the task stays open, and returns whether its run must stop. */
  private CompletionStage<Boolean> store(Result result) {
    return ledgers
        .call(
            ledgers.ledgerOf(result.id()),
            number -> new WorkerCall.Finish(number, result),
            Duration.ZERO)
        .thenApply(answer -> {
          keepAlive(result.id(), result.token(), result.outcome());
          return answer instanceof Answer.Stopping;
        });
  }

  private static Set<TaskStatus> statesAfter(Result result) {
    if (result.outcome() != Outcome.SUCCESS) {
      return FAILED;
    }
    return result.commands().contains(StepCommand.Store.SETTLED_CANCEL) ? SETTLED : COMPLETED;
  }

  /** Renews the session of a run in the background, because its steps show that it is alive. */
  private void keepAlive(String id, long token, Outcome how) {
    if (runs.knows(id, token)) {
      runs.takeDue(id, token, MeshClock.monotonicMillis()).ifPresent(this::renewSession);
    } else if (how == Outcome.STEP) {
      renewBriefly(
          id, token, Optional.empty()); // the task was claimed at another peer, or long ago
    }
  }

  @Override
  public CompletionStage<Void> giveBack(String id, long token) {
    checkToken(token);
    if (!Behaviour.CLEANUP_WAITS.isAt(ledgers.level())) {
      throw new InvalidTaskException(
          "peers of 0.3 cannot take task '%s' back; let its lease end".formatted(id));
    }
    return ledgers
        .call(
            ledgers.ledgerOf(Task.checkId(id)),
            number -> new WorkerCall.GiveBack(number, id, token),
            Duration.ZERO)
        .thenRun(() -> {});
  }

  @Override
  public CompletionStage<HistoryPage> read(String id, long token, int from) {
    checkToken(token);
    if (from < 0) {
      throw new InvalidTaskException(
          "position %d is not in a history, which begins at 0".formatted(from));
    }
    return ledgers
        .call(
            ledgers.ledgerOf(Task.checkId(id)),
            number -> new WorkerCall.ReadSteps(number, id, token, from),
            Duration.ZERO)
        .thenApply(Answer.History.class::cast)
        .thenApply(page -> new HistoryPage(page.entries(), page.isCut()));
  }

  private static void checkToken(long token) {
    if (token < 1) {
      throw new InvalidTaskException(
          "token %d is not the token of a claimed task; tokens begin at 1".formatted(token));
    }
  }

  /**
   * Sends a call about a claimed task.
   *
   * @param expected the call has taken effect if the task is in one of these states
   */
  private CompletionStage<Answer.TaskView> change(
      String id, long token, Function<Long, Call> make, Set<TaskStatus> expected) {
    checkToken(token);
    return ledgers
        .call(ledgers.ledgerOf(id), make, Duration.ZERO)
        .thenApply(answer -> checkEffect(((Answer.Found) answer).task(), token, expected));
  }

  private static Answer.TaskView checkEffect(
      Answer.TaskView found, long token, Set<TaskStatus> expected) {
    TaskView task = TaskViews.of(found, false);
    if (task.token() == token && expected.contains(task.status())) {
      return found;
    }
    throw new TasksException(
        Code.CONFLICT,
        "the lease of task '%s' has ended: the task is %s, and its token is %d; drop your work on it"
            .formatted(task.id(), task.status().text(), task.token()));
  }
}
