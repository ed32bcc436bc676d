package dev.mesh.protocols.tasks.calls;

import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.directory.Behaviour;
import dev.mesh.protocols.tasks.books.AnswerQueue;
import dev.mesh.protocols.tasks.books.Books;
import dev.mesh.protocols.tasks.data.StreamEvent;
import dev.mesh.protocols.tasks.ended.Archive;
import dev.mesh.protocols.tasks.heads.LedgerClock;
import dev.mesh.protocols.tasks.history.EntryKind;
import dev.mesh.protocols.tasks.history.EntryNames;
import dev.mesh.protocols.tasks.history.Requests;
import dev.mesh.protocols.tasks.ledger.TaskRecord;
import dev.mesh.protocols.tasks.messages.Answer;
import dev.mesh.protocols.tasks.messages.Answer.Reason;
import dev.mesh.protocols.tasks.messages.Call;
import dev.mesh.protocols.tasks.messages.ContentCall;
import dev.mesh.protocols.tasks.state.LedgerState;
import dev.mesh.protocols.tasks.table.TaskRow;
import dev.mesh.protocols.tasks.values.Chunks;
import dev.mesh.protocols.tasks.values.EventLog;
import dev.mesh.protocols.tasks.values.ReplyLog;
import dev.mesh.protocols.tasks.values.Streams.Channel;
import dev.mesh.protocols.tasks.workflows.Cleanups;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Answers the calls for a task's stream and for its replies, and keeps them while there is nothing
 * to tell.
 */
public final class Readers {
  private record Sender(PeerId caller, long call) {}

  private record Waiting(Call call, long until) {}

  /** A waiting call is dropped if it is not repeated for so long, because its caller has gone. */
  private static final long FORGET_MILLIS = 60_000;

  private final LedgerClock clock;
  private final AnswerQueue answers;
  private final LedgerState state;
  private final Replies replies;
  private final Map<String, Map<Sender, Waiting>> byTask = new LinkedHashMap<>();

  /** The ids whose callers wait for a next task, which any later entry may start. */
  private final Set<String> dueStarts = new LinkedHashSet<>();

  Readers(Books books, Replies replies) {
    this.clock = books.clock();
    this.answers = books.answers();
    this.state = books.state();
    this.replies = replies;
  }

  /** Handles a {@link ContentCall.ReadStream} or a {@link ContentCall.GetReply}. */
  void receive(PeerId caller, Call call, String id) {
    if (!answer(caller, call, !call.waits())) {
      byTask
          .computeIfAbsent(id, any -> new LinkedHashMap<>())
          .put(
              new Sender(caller, call.number()),
              new Waiting(call, clock.steady() + Math.min(call.waitMillis(), FORGET_MILLIS)));
    }
  }

  /** Answers the calls for which a committed change of their task has brought news. */
  public void changed(String id) {
    if (byTask.isEmpty()) {
      return;
    }
    Cleanups.stoppedBefore(id).ifPresent(this::changed);
    Map<Sender, Waiting> all = byTask.get(id);
    if (all != null) {
      all.entrySet().removeIf(it -> answer(it.getKey().caller(), it.getValue().call(), false));
      byTask.remove(id, Map.of());
    }
  }

  /** Answers the calls that have waited for a next task, once an entry has started it. */
  public void committed() {
    for (String id : List.copyOf(dueStarts)) {
      if (!state.nextTasks().isDue(id)) {
        dueStarts.remove(id);
        changed(id);
      }
    }
  }

  void tick(long now) {
    for (Map<Sender, Waiting> all : byTask.values()) {
      all.entrySet()
          .removeIf(it ->
              it.getValue().until() <= now
                  && (it.getValue().call().waitMillis() > FORGET_MILLIS
                      || answer(it.getKey().caller(), it.getValue().call(), true)));
    }
    byTask.values().removeIf(Map::isEmpty);
  }

  /** Returns whether the call has its answer. */
  private boolean answer(PeerId caller, Call call, boolean isOver) {
    return call instanceof ContentCall.ReadStream it
        ? answerStream(caller, it, isOver)
        : answerReply(caller, (ContentCall.GetReply) call, isOver);
  }

  private boolean answerStream(PeerId caller, ContentCall.ReadStream call, boolean isOver) {
    String id = call.id();
    Optional<TaskRecord> task =
        state
            .findBrief(id)
            .map(TaskRow::record)
            .or(() -> state.ended().archive().findBrief(id).map(Archive.Entry::record))
            .or(() -> state.ended().find(id));
    if (task.isEmpty()) {
      replies.find(caller, call, id);
      return true;
    }
    EventLog log = state.attachments().streams().open(id, Channel.CHUNKS, "");
    // A number that the log has never had is of an earlier task with this id, or of a lost write.
    boolean isForeign =
        call.after() < 0 || call.after() > log.last() || log.hasSkipped(call.after());
    long after = isForeign ? 0 : call.after();
    boolean hasGap = after != call.after() || after + 1 < log.first();
    List<StreamEvent> events = log.after(after, state.bounds().pageBytes());
    if (events.isEmpty() && task.get().isOpen() && !hasGap && !isOver) {
      return false;
    }
    long last = events.isEmpty() ? after : events.get(events.size() - 1).number();
    Optional<Call.Phase> end =
        task.get().end().filter(any -> last == log.last()).map(it -> Call.Phase.of(it.status()));
    Chunks.removeWithdrawn(events, log);
    answers.send(caller, new Answer.Streamed(call.number(), events, last, hasGap, end));
    return true;
  }

  /** Under the rules of release 0.4, no caller waits for the reply of a clean-up. */
  private boolean isWorthWaitingFor(TaskRecord cleanup) {
    return (cleanup.isOpen() || cleanup.isFailedOrStuck())
        && !state.compat().contains(cleanup.content().readKind());
  }

  /** Answers with the reply, with a task that may still reply, or with why no reply will come. */
  private boolean answerReply(PeerId caller, ContentCall.GetReply call, boolean isOver) {
    String id = call.id();
    String sent = EntryNames.sent(call.name(), call.signalId());
    Optional<TaskRecord> open = state.openTask(id);
    Optional<TaskRecord> cleanup =
        state.has(Behaviour.REPLIES_OF_CLEANUP) && state.findBrief(id).isEmpty()
            ? state.cleanups().find(id)
            : Optional.empty();
    Optional<TaskRecord> replier =
        open.or(() -> cleanup.filter(this::isWorthWaitingFor))
            .filter(it ->
                Requests.isUnanswered(it.history(), sent)
                    || state.attachments().backlogs().find(it, sent).isPresent());
    if (replier.isPresent()) {
      boolean answers = isOver || replier.get().isFailedOrStuck();
      if (answers) {
        replies.find(caller, call, replier.get().id());
      }
      return answers;
    }
    ReplyLog log = state.attachments().replies();
    Optional<ReplyLog.Reply> reply =
        log.find(id, sent).or(() -> cleanup.flatMap(it -> log.find(it.id(), sent)));
    if (reply.isPresent()) {
      answers.send(caller, answerWith(call, reply.get()));
    } else if (state.nextTasks().isDue(id)) {
      dueStarts.add(id); // the next task may get the request
      return false;
    } else if (open.isEmpty()) {
      replies.find(caller, call, id);
    } else {
      answers.refuse(
          caller,
          call,
          Reason.GONE,
          "task '%s' has no reply to the request '%s' with the id '%s': the task has started afresh without one, the request was dropped, or the reply is no longer kept; the handler may have acted on the request, so check that before you ask under a new id"
              .formatted(id, call.name(), call.signalId()));
    }
    return true;
  }

  private static Answer answerWith(Call call, ReplyLog.Reply reply) {
    return reply.kind() == EntryKind.REPLY
        ? new Answer.Value(call.number(), reply.value())
        : new Answer.Rejected(
            call.number(), reply.value().asUtf8(), reply.kind() == EntryKind.ASIDE);
  }
}
