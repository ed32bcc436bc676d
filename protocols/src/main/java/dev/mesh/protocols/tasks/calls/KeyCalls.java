package dev.mesh.protocols.tasks.calls;

import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.tasks.books.AnswerQueue;
import dev.mesh.protocols.tasks.books.Books;
import dev.mesh.protocols.tasks.books.DiskShares;
import dev.mesh.protocols.tasks.books.Drafts;
import dev.mesh.protocols.tasks.books.Drafts.Draft;
import dev.mesh.protocols.tasks.heads.LedgerClock;
import dev.mesh.protocols.tasks.ledger.Change;
import dev.mesh.protocols.tasks.ledger.LedgerEntry.Verdict;
import dev.mesh.protocols.tasks.messages.Answer;
import dev.mesh.protocols.tasks.messages.KeyCall;
import dev.mesh.protocols.tasks.queues.KeyRows;
import dev.mesh.protocols.tasks.queues.KeyStates;
import dev.mesh.protocols.tasks.state.KeyLists;
import dev.mesh.protocols.tasks.state.LedgerState;
import dev.mesh.protocols.tasks.state.RetryRefusals;
import dev.mesh.protocols.tasks.table.TaskRow;
import java.util.List;
import java.util.Optional;

/** Handles the calls that read keys and tenants, free a blocked key, or delete a state. */
final class KeyCalls {
  private final LedgerClock clock;
  private final Drafts drafts;
  private final DiskShares shares;
  private final AnswerQueue answers;
  private final LedgerState state;
  private final Replies replies;

  KeyCalls(Books books, Replies replies) {
    this.clock = books.clock();
    this.drafts = books.drafts();
    this.shares = books.shares();
    this.answers = books.answers();
    this.state = books.state();
    this.replies = replies;
  }

  void get(PeerId caller, KeyCall.GetKey call) {
    answers.send(
        caller, new Answer.FoundKey(call.number(), state.keys().view(call.key(), clock.stamp())));
  }

  void getBacklogs(PeerId caller, KeyCall.GetBacklogs call) {
    KeyRows keys = state.keys();
    answers.send(
        caller,
        new Answer.Backlogs(
            call.number(),
            keys.blockedKeys(),
            keys.blockers("", Answer.Backlogs.MAX),
            state.tenants().largest(Answer.Backlogs.MAX)));
  }

  void getBacklogsOf(PeerId caller, KeyCall.GetBacklogsOf call) {
    List<String> blockers = state.keys().blockers(call.prefix(), KeyCall.GetBacklogsOf.MAX_COUNTED);
    answers.send(
        caller,
        new Answer.Backlogs(
            call.number(),
            blockers.size(),
            blockers.stream().limit(Answer.Backlogs.MAX).toList(),
            state.tenants().largest(call.prefix(), Answer.Backlogs.MAX)));
  }

  void getSpace(PeerId caller, KeyCall.GetKeySpace call) {
    KeyStates states = state.keys().states();
    long blockedBytes = state.blockedHeads().total().bytes();
    answers.send(
        caller,
        new Answer.KeySpace(
            call.number(),
            states.count(),
            states.bytes(),
            state.keys().blockedKeys(),
            blockedBytes,
            shares.spaceWithout(states.bytes() + blockedBytes),
            state.hasUncountedKeys()));
  }

  void list(PeerId caller, KeyCall.ListKeys call) {
    answers.send(caller, new KeyLists(state).list(call, clock.stamp()));
  }

  void listQueue(PeerId caller, KeyCall.ListQueue call) {
    answers.send(caller, new KeyLists(state).list(call));
  }

  /** A key without a state is no error, so that the call may be repeated. */
  void deleteState(PeerId caller, KeyCall.DeleteKeyState call) {
    if (state.keys().state(call.key()).isEmpty()) {
      answers.send(caller, new Answer.Taken(call.number()));
      return;
    }
    Optional<String> obstacle = whyNoDelete(call);
    if (obstacle.isPresent()) {
      answers.refuse(caller, call, Answer.Reason.CONFLICT, obstacle.get());
      return;
    }
    Draft draft = drafts.latest();
    draft.entry.add(new Change.DeleteKeyState(call.key(), call.version()));
    draft.then(verdict -> {
      if (verdict == Verdict.DONE) {
        answers.send(caller, new Answer.Taken(call.number()));
      } else {
        deleteState(caller, call); // a task came first
      }
    });
  }

  private Optional<String> whyNoDelete(KeyCall.DeleteKeyState call) {
    KeyRows keys = state.keys();
    String key = call.key();
    Optional<String> head = keys.head(key);
    if (keys.isBlocked(key)) {
      return Optional.of(
          "the state of key '%s' stays, because the failed task '%s' blocks the key; %s that task first"
              .formatted(
                  key, head.orElseThrow(), RetryRefusals.waysToUnblock(state, head.orElseThrow())));
    } else if (head.isPresent()) {
      return Optional.of(
          "the state of key '%s' stays, because task '%s' has the key; wait until the key is idle, or cancel its tasks"
              .formatted(key, head.get()));
    }
    Optional<KeyStates.Size> size = keys.states().sizeOf(key);
    if (size.isEmpty()) {
      return Optional.of(
          "the state of key '%s' has no version yet, because the mesh still counts the states of 0.4; try again in a moment"
              .formatted(key));
    }
    return size.filter(it -> it.version() != call.version())
        .map(it ->
            "the state of key '%s' stays, because its version is %s, not %s; look at the present state before you delete it"
                .formatted(key, it.version(), call.version()));
  }

  /** A task that has left its key is returned unchanged, so that the call may be repeated. */
  void skip(PeerId caller, KeyCall.Skip call) {
    Optional<TaskRow> task = state.findBrief(call.id());
    if (task.filter(it -> it.isHead() && it.record().isStuck()).isPresent()) {
      String message =
          "task '%s' is stuck, so the state of its key may not match its effects; retry or terminate the task"
              .formatted(call.id());
      answers.refuse(caller, call, Answer.Reason.CONFLICT, message);
    } else if (task.filter(it -> it.isHead() && it.record().isFailedOrStuck()).isPresent()) {
      Draft draft = drafts.latest(task.get(), drafts.workOfPassingOn(task.get()));
      draft.entry.add(new Change.Skip(call.id()));
      draft.then(verdict -> skip(caller, call));
    } else if (task.isPresent() ? task.get().hasPassed() : !state.isKnown(call.id())) {
      replies.find(caller, call, call.id());
    } else {
      String message =
          "task '%s' blocks no key; only a failed head can be skipped, and an open task can be cancelled"
              .formatted(call.id());
      answers.refuse(caller, call, Answer.Reason.CONFLICT, message);
    }
  }
}
