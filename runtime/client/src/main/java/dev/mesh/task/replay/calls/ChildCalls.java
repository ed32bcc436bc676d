package dev.mesh.task.replay.calls;

import com.fasterxml.jackson.databind.JsonNode;
import dev.mesh.json.JsonValues;
import dev.mesh.json.roundtrip.WrittenValue;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.history.Announcement;
import dev.mesh.protocols.tasks.history.EntryKind;
import dev.mesh.protocols.tasks.history.Started;
import dev.mesh.task.BuiltInKinds;
import dev.mesh.task.Task;
import dev.mesh.task.replay.flow.CallId;
import dev.mesh.task.replay.flow.Cancellation;
import dev.mesh.task.replay.history.Awaitable;
import dev.mesh.task.replay.history.ChildChecks;
import dev.mesh.task.replay.history.RunHistory;
import dev.mesh.task.replay.history.StartedCall;
import dev.mesh.task.replay.host.StepRequest;
import dev.mesh.task.steps.Pending;
import dev.mesh.task.steps.Undo;
import dev.mesh.task.steps.Vote;
import dev.mesh.task.transfer.ValueTransfers;
import dev.mesh.wire.Wire;
import java.lang.reflect.Type;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/** The calls of a handler that concern other tasks: its children, votes and predecessors. */
public final class ChildCalls {
  /** How a child belongs to its parent. */
  private enum Bond {
    /** The parent's ending cancels the child. */
    ATTACHED,
    /** The child began inside {@code uncancellable}. An exact parent's ending waits for it. */
    SHIELDED,
    /** The child goes on by itself. */
    DETACHED;

    /** The mesh has one word for all children that no cancel of their parent reaches. */
    boolean isStoredAsDetached() {
      return this != ATTACHED;
    }
  }

  private final Calls calls;
  private final RunHistory history;
  private final Cancellation cancels;
  private final ValueTransfers values;
  private final ChildChecks checks;

  /** The task ids that the handler has chosen for children. The id of any other task is random. */
  private final Set<String> chosenIds = ConcurrentHashMap.newKeySet();

  private final Set<String> jobKinds = ConcurrentHashMap.newKeySet();
  private final Map<String, String> ownIdsByEntry = new HashMap<>();
  private final InterceptedRun run;

  public ChildCalls(
      Calls calls,
      RunHistory history,
      Cancellation cancels,
      ValueTransfers values,
      ChildChecks checks,
      InterceptedRun run) {
    this.run = run;
    this.calls = calls;
    this.history = history;
    this.cancels = cancels;
    this.values = values;
    this.checks = checks;
  }

  public byte[] run(Task child) {
    return calls
        .gate()
        .quietCall(() -> {
          String entry = calls.names().next(EntryKind.RUN);
          return calls.valueOf(start(entry, ChildChecks.ofContent(child), ownedBond(), child));
        });
  }

  public void keepId(String id) {
    chosenIds.add(id);
  }

  public void noteJobKind(String kind) {
    if (calls.checks().mayAnnounceJobs()) {
      jobKinds.add(kind);
    }
  }

  public Pending<byte[]> start(String name, CallId id, boolean isDetached, Task child) {
    return calls.handles().of(startNamed(name, id, isDetached, child), Bytes::toArray);
  }

  public <R> Pending<R> start(String name, CallId id, Task child, Type type, Undo<R> undo) {
    Objects.requireNonNull(undo, "the undo is null");
    calls.checkMayGiveUndo("gives child '%s' an undo".formatted(name));
    return calls
        .gate()
        .quietCall(() -> {
          String entry = calls.names().ofChild(name, id, child);
          if (request(entry, child.kind(), ownedBond(), child) && history.hasExactMark()) {
            history.announce(entry, Announcement.ofChild(jobKinds.contains(child.kind())));
          }
          StartedCall started = new StartedCall.Child(entry, cancels.isShielded());
          Handles.Handle<R> handle = calls.handles().typed(started.outcome(), type);
          calls.register(started, id, Optional.of(() -> undo.run(undone(entry, handle))));
          return handle;
        });
  }

  private <R> Undo.Was<R> undone(String entry, Handles.Handle<R> handle) {
    String id = idOf(entry);
    return new UndoneCall<>(() -> id, history.find(entry).map(RunHistory.Entry::value), handle);
  }

  /** The application's mapper has no say in a vote, because a peer reads and writes it. */
  public Pending<Vote.Result> startVote(String name, CallId id, Vote vote) {
    calls.checks().requireNotes("asks for a vote");
    Task child = Task.of(Vote.KIND).payload(JsonValues.write(Wire.write(vote.payload())));
    return calls
        .handles()
        .of(
            startNamed(name, id, false, child),
            json -> Wire.read(JsonValues.read(json, JsonNode.class), Vote.Result.class));
  }

  public Pending<byte[]> winner(String name, CallId id, String taskId) {
    calls.checks().requireWinners(taskId);
    return start(name, id, false, Task.of(BuiltInKinds.WINNER).payload(JsonValues.write(taskId)));
  }

  private Bond ownedBond() {
    return cancels.isShielded() ? Bond.SHIELDED : Bond.ATTACHED;
  }

  private Awaitable startNamed(String name, CallId id, boolean isDetached, Task child) {
    return calls
        .gate()
        .quietCall(() ->
            start(
                calls.names().ofChild(name, id, child),
                child.kind(),
                isDetached ? Bond.DETACHED : ownedBond(),
                child));
  }

  private Awaitable start(String entry, String check, Bond bond, Task child)
      throws InterruptedException {
    request(entry, check, bond, child);
    if (bond == Bond.DETACHED) {
      calls.undos().checkNoneIsAnnounced(entry);
    } else {
      calls.register(
          new StartedCall.Child(entry, bond == Bond.SHIELDED), CallId.NONE, Optional.empty());
    }
    return new Awaitable.Event(entry);
  }

  /** Requests the start of a child, and returns false if an earlier run has. */
  private boolean request(String entry, String check, Bond bond, Task child)
      throws InterruptedException {
    StepRequest.Child request =
        new StepRequest.Child(
            entry,
            check,
            bond.isStoredAsDetached(),
            child,
            chosenIds.remove(child.id()),
            bond == Bond.SHIELDED && calls.checks().passesFixMarkOn());
    if (request.hasOwnId()) {
      ownIdsByEntry.put(entry, child.id());
    }
    calls
        .checks()
        .checkSize(
            "the payload of child '%s'".formatted(entry), child.payload(), values.maxBytes());
    cancels.checkMayStart();
    calls.host().noteCall(entry, child);
    checks.check(request);
    boolean isNew = calls.flow().isNew(entry);
    if (isNew) {
      Bytes payload =
          calls.values().takesAdditions()
              ? child.payload()
              : calls.accept(
                  "the payload of child '%s'".formatted(entry),
                  WrittenValue.withoutTrailer(child.payload()));
      Task passed = intercepted(child);
      calls.checks().requireHeaders(entry, passed);
      Task packed = passed.payload(values.pack(payload));
      if (cancels.isShielded()) {
        history.markUncancellable(entry);
      }
      history.startChild(request.with(packed));
    }
    return isNew;
  }

  /**
   * The history has no trace of an interceptor's refusal, so the handler must not go on after it.
   */
  private Task intercepted(Task child) {
    try {
      boolean isOfMesh = child.kind().equals(Vote.KIND) || child.kind().equals(BuiltInKinds.WINNER);
      return isOfMesh ? child : run.startChild(child);
    } catch (RuntimeException refusal) {
      throw calls.end().fail(refusal);
    }
  }

  public String childId(String name, CallId id) {
    Optional<String> start =
        calls.names().latestUse(EntryKind.CHILD, name, id).map(EntryKind.START::entry);
    return calls
        .gate()
        .quietCall(() -> {
          if (start.filter(history::has).isEmpty()) {
            throw calls
                .end()
                .refuse(
                    "the handler asks for the id of child '%s'; start that child first"
                        .formatted(name + id.suffix()));
          } else if (!ownIdsByEntry.containsKey(EntryKind.START.subjectOf(start.get()))
              && history.find(start.get()).orElseThrow().value().isEmpty()) {
            history.flush();
            history.refresh();
          }
          return idOf(EntryKind.START.subjectOf(start.get()));
        });
  }

  private String idOf(String entry) {
    return ownIdsByEntry.containsKey(entry)
        ? ownIdsByEntry.get(entry)
        : Started.Child.of(history.find(EntryKind.START.entry(entry)).orElseThrow().value()).id();
  }

  public Pending<byte[]> resultOf(String id) {
    String entry = EntryKind.AFTER.entry(id);
    return calls
        .gate()
        .quietCall(() -> {
          if (!history.has(entry) && !history.has(EntryKind.ENDED.entry(entry))) {
            throw calls
                .end()
                .refuse(
                    "the handler asks for the result of task '%s', which its task has not waited for; name it in 'after'"
                        .formatted(id));
          }
          history.replay(entry);
          return calls.handles().of(new Awaitable.Event(entry), Bytes::toArray);
        });
  }
}
