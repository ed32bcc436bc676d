package dev.mesh.protocols.tasks.calls;

import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.directory.Behaviour;
import dev.mesh.protocols.tasks.books.AnswerQueue;
import dev.mesh.protocols.tasks.books.Books;
import dev.mesh.protocols.tasks.books.DiskShares;
import dev.mesh.protocols.tasks.books.Drafts;
import dev.mesh.protocols.tasks.books.Drafts.Draft;
import dev.mesh.protocols.tasks.books.Endings;
import dev.mesh.protocols.tasks.books.ValueReferences;
import dev.mesh.protocols.tasks.caller.LedgerCalls;
import dev.mesh.protocols.tasks.data.Headers;
import dev.mesh.protocols.tasks.dispatch.LastWaits;
import dev.mesh.protocols.tasks.heads.LedgerClock;
import dev.mesh.protocols.tasks.history.EntryKind;
import dev.mesh.protocols.tasks.history.EntryNames;
import dev.mesh.protocols.tasks.history.History;
import dev.mesh.protocols.tasks.history.HistoryEntry;
import dev.mesh.protocols.tasks.history.LedgerBounds;
import dev.mesh.protocols.tasks.history.Reserve;
import dev.mesh.protocols.tasks.ledger.Change;
import dev.mesh.protocols.tasks.ledger.LedgerEntry.Verdict;
import dev.mesh.protocols.tasks.messages.Answer;
import dev.mesh.protocols.tasks.messages.Answer.Reason;
import dev.mesh.protocols.tasks.messages.Call;
import dev.mesh.protocols.tasks.messages.ContentCall;
import dev.mesh.protocols.tasks.spec.Serial;
import dev.mesh.protocols.tasks.spec.TaskContent;
import dev.mesh.protocols.tasks.spec.TaskSpec;
import dev.mesh.protocols.tasks.state.CleanupView;
import dev.mesh.protocols.tasks.state.LedgerState;
import dev.mesh.protocols.tasks.state.Lookup;
import dev.mesh.protocols.tasks.table.TaskRow;
import dev.mesh.protocols.tasks.workflows.ChildProxies;
import dev.mesh.protocols.tasks.workflows.Cleanups;
import java.util.Optional;
import java.util.function.BiConsumer;

/** Handles the calls that send signals. */
final class SenderCalls {
  /** A call as it came, and the same as a {@link ContentCall.Post}. */
  private record Sending(PeerId caller, Call call, ContentCall.Post post) {
    ContentCall.Signal signal() {
      return post.signal();
    }

    Optional<String> signalId() {
      return signal()
          .signalId()
          .or(() ->
              Optional.of(post.delivery())
                  .filter(it -> !it.isEmpty())
                  .map(EntryNames::idOfDelivery));
    }

    /** Returns the change in a form that all peers at the level of the call can read. */
    Change change(String id, long now) {
      HistoryEntry signal = HistoryEntry.signal(signal().name(), now, signal().value());
      if (call instanceof ContentCall.Post) {
        return new Change.Post(id, signal, signalId(), post.headers(), post.start());
      } else if (post.start().isPresent()) {
        return new Change.SignalOrStart(id, post.start().get(), signal, signalId().orElseThrow());
      }
      return signalId()
          .<Change>map(it -> new Change.QueueSignal(id, signal, it))
          .orElseGet(() -> new Change.Signal(id, signal));
    }

    Answer answer(Answer plain, Verdict verdict) {
      Answer.Posted.Fate fate =
          switch (verdict) {
            case REPEATED -> Answer.Posted.Fate.REPEAT;
            case STALE -> Answer.Posted.Fate.TOO_LATE;
            default -> Answer.Posted.Fate.STORED;
          };
      return call instanceof ContentCall.Post && plain instanceof Answer.Found it
          ? new Answer.Posted(it, fate)
          : plain;
    }
  }

  private final LedgerClock clock;
  private final Drafts drafts;
  private final Endings endings;
  private final DiskShares shares;
  private final ValueReferences references;
  private final AnswerQueue answers;
  private final LedgerState state;
  private final Replies replies;
  private final Submissions submissions;
  private final LastWaits lastWaits;
  private final BiConsumer<PeerId, Call> again;

  /**
   * @param again handles a call once more, from its beginning
   */
  SenderCalls(
      Books books,
      LastWaits lastWaits,
      Replies replies,
      Submissions submissions,
      BiConsumer<PeerId, Call> again) {
    this.again = again;
    this.lastWaits = lastWaits;
    this.clock = books.clock();
    this.drafts = books.drafts();
    this.endings = books.endings();
    this.shares = books.shares();
    this.references = books.references();
    this.answers = books.answers();
    this.state = books.state();
    this.replies = replies;
    this.submissions = submissions;
  }

  void signal(PeerId caller, ContentCall.Signal call) {
    send(new Sending(caller, call, new ContentCall.Post(call, "", Headers.NONE, Optional.empty())));
  }

  void signalOrStart(PeerId caller, ContentCall.SignalOrStart call) {
    start(
        new Sending(
            caller,
            call,
            new ContentCall.Post(call.signal(), "", Headers.NONE, Optional.of(call.content()))),
        call.content());
  }

  void post(PeerId caller, ContentCall.Post call) {
    Sending sending = new Sending(caller, call, call);
    Optional<String> refusal =
        sending.signalId().isEmpty() && !call.headers().isEmpty()
            ? Optional.of(
                "the signal '%s' has headers, but no id and no token; give it one"
                    .formatted(call.signal().name()))
            : call.headers().refusal();
    if (refusal.isPresent()) {
      answers.refuse(caller, call, Reason.INVALID, refusal.get());
    } else if (call.start().isPresent()) {
      lastWaits.release(call.signal().id()); // this signal can pass on, and must overtake none
      start(sending, call.start().get());
    } else if (!lastWaits.hold(
        call.signal().id(), LedgerCalls.bytesOf(call), () -> again.accept(caller, call))) {
      send(sending);
    }
  }

  private void start(Sending sending, TaskContent content) {
    PeerId caller = sending.caller();
    Call call = sending.call();
    String id = sending.signal().id();
    Optional<Answer.Refused> refusal = objection(sending, content);
    if (refusal.isPresent()) {
      answers.send(caller, refusal.get());
      return;
    }
    String kind = content.readKind();
    int bytes = LedgerCalls.bytesOf(call);
    long work =
        state
            .findBrief(id)
            .map(it -> (long) it.weight())
            .orElse(state.isKnown(id) ? state.bounds().lotBytes() : LedgerBounds.TOUCH_BYTES);
    Runnable release = submissions.reserve(id);
    shares.addUncommitted(kind, bytes);
    Draft draft = drafts.latest(work + bytes);
    draft.entry.add(sending.change(id, clock.wall()));
    draft.then(verdict -> {
      release.run();
      shares.addUncommitted(kind, -bytes);
      endings.signalled();
      Optional<TaskRow> started =
          state.findBrief(id).filter(it -> verdict == Verdict.DONE && it.record().isOpen());
      if (started.isPresent()) {
        answers.send(
            caller,
            sending.answer(
                new Answer.Found(
                    call.number(),
                    replies.view(state.find(id).orElseThrow()).withoutPayload(),
                    false),
                verdict));
      } else if (verdict != Verdict.STALE) {
        signalled(sending, id, verdict);
      } else { // an obstacle may have lasted only to the end of the entry
        state
            .kept()
            .obstacleToStart(id, kind)
            .ifPresentOrElse(
                why -> answers.refuse(caller, call, Reason.CONFLICT, why),
                () -> again.accept(caller, call));
      }
    });
  }

  private Optional<Answer.Refused> objection(Sending sending, TaskContent content) {
    Call call = sending.call();
    ContentCall.Signal signal = sending.signal();
    TaskSpec.checkReadable(content.spec());
    TaskSpec spec = content.readSpec();
    Optional<String> invalid =
        sending.signalId().isEmpty()
                || !spec.after().isEmpty()
                || spec.serial().filter(it -> it.mode() != Serial.Mode.QUEUE).isPresent()
            ? Optional.of(
                "a signal that starts task '%s' needs an id, and the task can have no predecessors, debounce or singleton; submit the task first"
                    .formatted(signal.id()))
            : references.refusal(signal.value()).or(() -> references.refusal(content.payload()));
    Optional<TaskRow> open = state.findBrief(signal.id()).filter(it -> it.record().isOpen());
    if (invalid.isPresent()) {
      return Optional.of(new Answer.Refused(call.number(), Reason.INVALID, invalid.get()));
    } else if (open.isPresent()) {
      return open.filter(it -> !hasRoom(it, signal))
          .map(it ->
              new Answer.Refused(
                  call.number(),
                  Reason.FULL,
                  submissions.whyFull(it.kind(), signal.value().length())));
    }
    return submissions.objection(
        new Call.Submit(call.number(), signal.id(), content, false),
        spec,
        content.readKind(),
        LedgerCalls.bytesOf(call));
  }

  /** A signal that is repeated may have let the clean-up end already. */
  private String receiverAfterEnd(ContentCall.Signal call) {
    if (!state.has(Behaviour.SIGNALS_TO_CLEANUP)) {
      return call.id();
    }
    String entry =
        call.signalId()
            .map(it -> EntryNames.sent(call.name(), it))
            .orElse(HistoryEntry.signalName(call.name()));
    Cleanups cleanups = state.cleanups();
    return cleanups
        .findOpen(call.id())
        .or(() -> cleanups.findEndedWith(call.id(), entry))
        .orElseGet(() -> CleanupView.taskBehind(state, call.id()));
  }

  /** Sends a signal to its task or, after a cancel, to the clean-up that runs the same handler. */
  private void send(Sending sending) {
    PeerId caller = sending.caller();
    ContentCall.Signal call = sending.signal();
    String id = state.findBrief(call.id()).isPresent() ? call.id() : receiverAfterEnd(call);
    Optional<TaskRow> task = state.findBrief(id);
    String kind = task.map(TaskRow::kind).orElse("");
    int bytes = LedgerCalls.bytesOf(sending.call());
    Optional<String> missing = references.refusal(call.value());
    if (missing.isPresent()) {
      answers.refuse(caller, call, Reason.INVALID, missing.get());
      return;
    } else if (task.filter(TaskRow::isProxy).isPresent()) {
      String child = ChildProxies.childOf(state.find(id).orElseThrow().record()).orElse("");
      answers.refuse(
          caller,
          call,
          Reason.INVALID,
          "task '%s' only stands in for a child with a key; send the signal to '%s'"
              .formatted(id, child));
      return;
    } else if (task.filter(it -> it.record().isOpen() && !hasRoom(it, call)).isPresent()) {
      answers.refuse(caller, call, Reason.FULL, submissions.whyFull(kind, bytes));
      return;
    }
    shares.addUncommitted(kind, bytes);
    Draft draft = task.map(it -> drafts.latest(it, bytes)).orElseGet(drafts::latest);
    draft.entry.add(sending.change(id, clock.wall()));
    draft.then(verdict -> {
      shares.addUncommitted(kind, -bytes);
      endings.signalled();
      signalled(sending, id, verdict);
    });
  }

  /**
   * A signal that its handler waits for is stored like a step, because the task needs it to end.
   */
  private boolean hasRoom(TaskRow task, ContentCall.Signal call) {
    return shares.hasRoom(task.kind(), call.value().length(), 1)
        || task.record().history().unfinishedWait().filter(History.Wait::isWide).isPresent()
        || task.record().history().unfinishedWait().stream()
            .flatMap(wait -> wait.entries().stream())
            .anyMatch(
                it -> EntryKind.SIGNAL.matches(it) && EntryNames.signalOf(it).equals(call.name()));
  }

  private void signalled(Sending sending, String id, Verdict verdict) {
    PeerId caller = sending.caller();
    ContentCall.Signal call = sending.signal();
    if (verdict == Verdict.CONFLICT) {
      String message =
          call.signalId().isPresent()
              ? "task '%s' has the signal '%s' with the id '%s' already, with another value; choose another id"
                  .formatted(id, call.name(), call.signalId().get())
              : "task '%s' has the signal '%s' already, with another value; choose another name, or queue the signal with an id"
                  .formatted(id, call.name());
      answers.refuse(caller, call, Reason.CONFLICT, message);
    } else if (verdict == Verdict.TOO_MANY && isTurnedAway(id, call.name())) {
      String message =
          "task '%s' has no room for the signal '%s', because the answers to such requests have filled its history; read a published state instead, or ask again when the handler has continued as new"
              .formatted(id, call.name());
      answers.refuse(caller, call, Reason.INVALID, message);
    } else if (verdict == Verdict.TOO_MANY) {
      String message =
          "task '%s' has no room for the signal '%s': a task can have %s signals with %s bytes, and %s bytes of large values; send it again when the handler has continued as new"
              .formatted(
                  id,
                  call.name(),
                  state.bounds().historyEntries() / 2,
                  state.bounds().historyBytes(),
                  state.bounds().largeBytes());
      answers.refuse(caller, call, Reason.INVALID, message);
    } else if (verdict == Verdict.STALE && state.openTask(id).isPresent()) {
      again.accept(caller, sending.call()); // a later change of the same entry has opened the task

    } else {
      Lookup task = Lookup.find(state, call, id, replies::view);
      answers.send(
          caller, new Lookup(() -> sending.answer(task.answer().get(), verdict), task.readsDisk()));
    }
  }

  private boolean isTurnedAway(String id, String name) {
    return state
        .openTask(id)
        .filter(it -> Reserve.turnsAway(it.history(), name, state.bounds()))
        .isPresent();
  }
}
