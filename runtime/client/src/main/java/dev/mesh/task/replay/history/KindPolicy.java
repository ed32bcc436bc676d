package dev.mesh.task.replay.history;

import dev.mesh.protocols.Backoff;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.directory.Behaviour;
import dev.mesh.protocols.tasks.history.EntryKind;
import dev.mesh.protocols.tasks.history.FailureNote;
import dev.mesh.protocols.tasks.history.FixMark;
import dev.mesh.protocols.tasks.history.Started;
import dev.mesh.protocols.tasks.spec.Attempts;
import dev.mesh.task.failure.ErrorSummary;
import dev.mesh.task.failure.FailureEntries;
import dev.mesh.task.failure.RelayedFailure;
import dev.mesh.task.failure.UnreadableFailure;
import dev.mesh.task.replay.host.Attempt;
import dev.mesh.task.replay.host.RunHost;
import dev.mesh.task.replay.host.RunInput;
import dev.mesh.task.replay.host.RunTexts;
import dev.mesh.task.replay.host.StepRequest;
import dev.mesh.task.steps.Step;
import dev.mesh.workflow.Kind;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;

/** What a typed kind adds to a run's history: its policy, and the exception for a parent. */
public record KindPolicy(Kind<?, ?> kind) {

  /** A run that ends sooner needs no report of its kind's time-out. */
  private static final long POLICY_LINGER_MILLIS = 50;

  private static final int MAX_WARNED = 1_000;

  /** The kinds whose settings were logged as having no effect. */
  private static final Set<String> WARNED = ConcurrentHashMap.newKeySet();

  /** Warns once of the settings that need feature level 2. A failure warns of the retries. */
  public void warnOfLevel1(RunHost host) {
    if (WARNED.size() < MAX_WARNED && WARNED.add(kind.name())) {
      host.warn(
          "peers of 0.3 ignore the time-out, the slots and the retention of the kind '%s'; give each task its own time-out and limit until the upgrade is finished"
              .formatted(kind.name()));
    }
  }

  /** Warns once that the new tasks of an exact kind are not exact yet. */
  public void warnOfLevel3(RunHost host) {
    if (WARNED.size() < MAX_WARNED && WARNED.add("exact " + kind.name())) {
      host.warn(
          "the kind '%s' is exact, but at feature level %d its tasks follow the rules of 0.5, and ignore ids; finish the upgrade to level 4"
              .formatted(kind.name(), host.level()));
    }
  }

  public <T> Step<T> withRetries(Step<T> step) {
    return step.withDefaults(kind.retries(), kind.backoff().first(), kind.backoff().longest());
  }

  /** Returns the step of a job, which uses up the retries of its task. */
  public <T> Step<T> withRetriesOf(Attempt task, Step<T> step) {
    int left = Math.max(0, task.ownRetries().orElse(kind.retries()) - task.failures());
    List<Duration> own = task.ownPauses().stream().map(Duration::ofMillis).toList();
    return own.isEmpty()
        ? step.withDefaults(left, kind.backoff().first(), kind.backoff().longest())
        : step.withDefaults(left, own.get(0), own.get(1));
  }

  /** Returns the choice of the kind, or else the one that the task has stored. */
  Optional<FixMark> fixMarkOf(RunHistory history, RunMode mode) {
    return mode == RunMode.EXACT && kind.waitsForFix()
        ? Optional.of(new FixMark(false, kind.namesRetries()))
        : storedMark(history).map(it -> new FixMark(it.isInherited(), kind.namesRetries()));
  }

  private static Optional<FixMark> storedMark(RunHistory history) {
    return history.find(EntryKind.FIX).flatMap(it -> FixMark.ofNote(it.value()));
  }

  /**
   * Tells the ledger that the task waits for a fix, or warns once that the ledger cannot know that.
   */
  public void announceFix(FixMark mark, RunHost host, RunHistory history, UnsentRequests unsent) {
    if (Behaviour.WAITS_FOR_FIX.isAt(host.level())) {
      if (!storedMark(history).equals(Optional.of(mark))) {
        unsent.addRider(UnsentRequests.store(EntryKind.FIX.entry(), mark.toNote()));
      }
    } else if (WARNED.size() < MAX_WARNED && WARNED.add("fix " + kind.name())) {
      host.warn(
          "at feature level %d, the tasks of kind '%s' cannot wait for a fix, so they fail after their retries, without being undone; finish the upgrade to level 5"
              .formatted(host.level(), kind.name()));
    }
  }

  private Bytes policy() {
    Backoff pauses = new Backoff(kind.backoff().first(), kind.backoff().longest());
    long timeout = kind.timeout().map(Duration::toMillis).orElse(0L);
    return new Attempts(kind.retries(), timeout, Optional.of(pauses)).toNote();
  }

  /**
   * Tells the ledger the kind's policy if the run can time out, or if the noted one is outdated.
   */
  public void announce(RunInput task, RunHistory history, UnsentRequests unsent) {
    Optional<Bytes> noted = history.find(EntryKind.POLICY).map(RunHistory.Entry::value);
    if (noted
        .map(it -> !it.equals(policy()))
        .orElse(kind.timeout().isPresent() || task.facts().needsPolicy())) {
      unsent.addLater(EntryKind.POLICY.entry(), policy(), POLICY_LINGER_MILLIS);
    }
  }

  /**
   * Returns the notes that go with a failure: the retries, and the exception for a parent or a
   * caller.
   */
  public List<StepRequest> notesFor(RunInput task, Optional<Throwable> thrown, int level) {
    boolean isForAll = Behaviour.EXACT_KINDS.isAt(level); // from there on, a child may have any id
    boolean mayHaveParent = task.id().contains(":") || task.metadata().turns().key().isPresent();
    Stream<StepRequest> failure =
        thrown.stream()
            .filter(it -> it instanceof Exception && (isForAll || mayHaveParent))
            .flatMap(it ->
                entriesOf(it, isForAll && kind.isExact(), mayHaveParent && !kind.isExact(), level))
            .map(it -> FailureNote.write(task.token(), it))
            .filter(it -> it.length() <= EntryKind.FAILURE.maxNoteBytes())
            .limit(1)
            .map(it -> UnsentRequests.store(EntryKind.FAILURE.entry(), it));
    return Stream.concat(
            Stream.of(UnsentRequests.store(EntryKind.POLICY.entry(), policy())), failure)
        .toList();
  }

  /** Returns the forms of an exception, the fullest one first. */
  private Stream<String> entriesOf(
      Throwable thrown, boolean hasSummary, boolean warnsOfLosses, int level) {
    if (thrown.getCause() instanceof RelayedFailure other) {
      return other.entry().stream();
    }
    Bytes entry =
        warnsOfLosses
            ? FailureEntries.write(thrown, RunTexts::shortenError)
            : FailureEntries.writeExact(thrown, RunTexts::shortenError, level);
    return (hasSummary ? ErrorSummary.formsOf(entry, thrown.getClass()) : Stream.of(entry))
        .map(Bytes::asUtf8);
  }

  /** Returns the stored exception of a failed child. */
  static Optional<Bytes> storedCauseOf(String child, RunHistory history) {
    int ended = history.positionOf(EntryKind.ENDED.entry(child));
    return history
        .find(EntryKind.CAUSE.entry(child))
        .filter(it -> it.position() == ended - 1)
        .map(RunHistory.Entry::value);
  }

  /** Returns the exception of a failed child, if the history has it and this code knows it. */
  Optional<Throwable> causeOf(String child, RunHistory history, ClassLoader loader) {
    boolean isOfSameTeam =
        history
            .find(EntryKind.START.entry(child))
            .map(it -> teamOf(Started.Child.of(it.value()).check()))
            .equals(Optional.of(teamOf(kind.name())));
    try {
      return storedCauseOf(child, history)
          .map(it -> FailureEntries.readOfChild(it, loader, isOfSameTeam));
    } catch (UnreadableFailure ofOtherProgram) {
      return Optional.empty();
    }
  }

  /**
   * Returns the beginning of a kind that may name a team, like {@code billing.}; or an empty text.
   */
  private static String teamOf(String kind) {
    return kind.substring(0, kind.indexOf('.') + 1);
  }
}
