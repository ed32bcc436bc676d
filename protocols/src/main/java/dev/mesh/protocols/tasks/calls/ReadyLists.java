package dev.mesh.protocols.tasks.calls;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.placement.Requirement;
import dev.mesh.protocols.tasks.dispatch.Claims;
import dev.mesh.protocols.tasks.dispatch.TaskQueue;
import dev.mesh.protocols.tasks.ledger.TaskRecord;
import dev.mesh.protocols.tasks.messages.Answer;
import dev.mesh.protocols.tasks.messages.WorkerCall;
import dev.mesh.protocols.tasks.spec.Place;
import dev.mesh.protocols.tasks.spec.TaskSpec;
import dev.mesh.protocols.tasks.state.LedgerState;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;

/** Lists the tasks that a claim could get, and those that a session holds. */
record ReadyLists(LedgerState state, TaskQueue queue) {
  private static final int PREVIEW_BYTES = 400;

  private static final Comparator<Place> BY_PRIORITY =
      Comparator.<Place>comparingInt(it -> -it.line().priority()).thenComparing(Place.BY_RANK);

  Answer.Ready listReady(WorkerCall.ListReady call) {
    Predicate<Requirement> isWanted = requirement -> isFor(call, requirement);
    List<Place> due =
        call.session()
            .filter(any -> call.capabilities().isPresent())
            .map(it -> queue.dueFor(it, call.kinds(), isWanted, call.limit()))
            .orElseGet(() -> queue.due(isWanted, call.limit()));
    List<Answer.Preview> ready =
        due.stream()
            .sorted(call.capabilities().isPresent() ? Place.BY_RANK : BY_PRIORITY)
            .limit(call.limit())
            .map(it -> preview(state.openTask(it.position().id()).orElseThrow()))
            .toList();
    List<Answer.Preview> held =
        state.heldTasks().stream()
            .filter(task -> Claims.isHeldUnder(call.session(), task))
            .limit(call.limit())
            .map(ReadyLists::preview)
            .toList();
    return new Answer.Ready(call.number(), ready, held);
  }

  private static boolean isFor(WorkerCall.ListReady call, Requirement requirement) {
    Set<String> kind = Set.of(requirement.kind());
    return (call.kinds().isEmpty() || call.kinds().containsAll(kind))
        && call.capabilities()
            .map(offered ->
                new WorkerCall.Wanted(kind, offered, Optional.empty(), 1).accepts(requirement))
            .orElse(true);
  }

  private static Answer.Preview preview(TaskRecord task) {
    TaskSpec spec = task.content().readSpec();
    Bytes payload = task.content().payload();
    return new Answer.Preview(
        task.id(),
        Requirement.kindOf(spec.requirement()),
        spec.priority(),
        Bytes.wrap(payload.slice(0, Math.min(payload.length(), PREVIEW_BYTES)).toArray()));
  }
}
