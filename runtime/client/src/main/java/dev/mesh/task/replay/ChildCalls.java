package dev.mesh.task.replay;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.ledger.Started;
import dev.mesh.protocols.tasks.ledger.StepNames;
import dev.mesh.protocols.tasks.ledger.Steps;
import dev.mesh.task.Task;
import dev.mesh.task.steps.Pending;
import java.util.Optional;

/** The calls of a handler that start children, or read the results of predecessors. */
abstract class ChildCalls extends StepCalls {

  private final ChildChecks children;

  ChildCalls(RunInput task, RunHost host) {
    super(task, host);
    this.children = new ChildChecks(history, host, end);
  }

  @Override
  public byte[] run(Task child) {
    return quietCall(
        () ->
            flow.get(startChild(next(StepNames.RUN), ChildChecks.ofContent(child), false, child))
                .toArray());
  }

  @Override
  public Pending<byte[]> start(String name, Task child) {
    return startNamed(name, false, child);
  }

  @Override
  public Pending<byte[]> startDetached(String name, Task child) {
    return startNamed(name, true, child);
  }

  private Pending<byte[]> startNamed(String name, boolean isDetached, Task child) {
    return new Handle<>(
        this,
        quietCall(() -> startChild(unique(StepNames.CHILD, name), child.kind(), isDetached, child)),
        Bytes::toArray);
  }

  private Awaitable startChild(String entry, String check, boolean isDetached, Task child)
      throws InterruptedException {
    StepRequest.Child request =
        new StepRequest.Child(entry, check, isDetached || cancels.isShielded(), child);
    checkSize("the payload of child '%s'".formatted(entry), child.payload(), Steps.MAX_VALUE_BYTES);
    cancels.checkMayStart();
    children.check(request);
    if (isNew(entry)) {
      history.startChild(request);
    }
    return new Awaitable.Event(entry);
  }

  @Override
  public String childId(String given) {
    Optional<String> name = latestUse(StepNames.CHILD, given);
    String start = StepNames.START + StepNames.CHILD + name.orElse(given);
    return quietCall(
        () -> {
          if (name.isEmpty() || !history.has(start)) {
            throw end.refuse(
                "the handler asks for the id of child '%s'; start that child first"
                    .formatted(given));
          } else if (history.find(start).orElseThrow().value().isEmpty()) {
            history.flush();
            history.refresh();
          }
          return Started.Child.of(history.find(start).orElseThrow().value()).id();
        });
  }

  @Override
  public Pending<byte[]> resultOf(String id) {
    String entry = StepNames.AFTER + id;
    return quietCall(
        () -> {
          if (!history.has(entry) && !history.has(StepNames.ENDED + entry)) {
            throw end.refuse(
                "the handler asks for the result of task '%s', which its task has not waited for; name it in 'after'"
                    .formatted(id));
          }
          history.replay(entry);
          return new Handle<>(this, new Awaitable.Event(entry), Bytes::toArray);
        });
  }
}
