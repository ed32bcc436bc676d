package dev.mesh.multijvm.judge.stages;

import com.fasterxml.jackson.databind.JsonNode;
import dev.mesh.json.MeshJson;
import dev.mesh.multijvm.judge.interpreter.Kinds;
import dev.mesh.multijvm.judge.programs.Dialect;
import dev.mesh.multijvm.judge.programs.Json;
import dev.mesh.multijvm.judge.world.Stage;
import dev.mesh.protocols.MeshException;
import dev.mesh.task.TaskPage;
import dev.mesh.task.TaskSearch;
import dev.mesh.task.TaskView;
import dev.mesh.task.TasksException;
import dev.mesh.task.data.TaskRepair;
import dev.mesh.workflow.Signal;
import dev.mesh.workflow.TaskHandle;
import dev.mesh.workflow.TypedTask;
import dev.mesh.workflow.Workflows;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;

/** The calls that Java's kit and a mesh have in common. */
abstract class JavaCalls implements Stage {
  final Workflows workflows;

  JavaCalls(Workflows workflows) {
    this.workflows = workflows;
  }

  abstract Instant now();

  /** Returns the whole view of a task; empty if that task has gone since it was listed. */
  abstract Optional<TaskView> view(TaskView listed);

  abstract void signalWithoutId(String task, String name, byte[] value);

  /** Makes a call, and translates its refusal. */
  <T> T get(Supplier<T> call) {
    try {
      return call.get();
    } catch (MeshException e) {
      throw new Refusal(e.getMessage());
    }
  }

  final void call(Runnable call) {
    get(() -> {
      call.run();
      return null;
    });
  }

  private TaskHandle<String> task(String id) {
    return workflows.task(Kinds.named(Dialect.JAVA.kinds().get(0)), id);
  }

  @Override
  public void start(JsonNode fields) {
    TypedTask<String> task = Kinds.task(fields, this::now);
    call(() -> workflows.start(task));
  }

  @Override
  public void signal(String task, String name, String value, String id) {
    if (id.isEmpty()) {
      call(() -> signalWithoutId(task, name, MeshJson.write(value)));
    } else if (value.isEmpty()) {
      call(() -> task(task).signal(Signal.of(name, byte[].class), new byte[] {-1}, id));
    } else {
      call(() -> task(task).withHeaders(Map.of("by", id)).signal(Kinds.signal(name), value, id));
    }
  }

  @Override
  public void signalOrStart(JsonNode task, String name, String value) {
    call(() ->
        workflows.signalOrStart(Kinds.task(task, this::now), Kinds.signal(name), value, value));
  }

  @Override
  public String ask(String task, String name, String value) {
    return get(() -> {
      try {
        return task(task).request(Kinds.request(name), value, value);
      } catch (TasksException.Rejected e) {
        return "rejected";
      } catch (TasksException.NoReplyYet e) {
        return "not yet";
      } catch (TasksException e) {
        if (e instanceof TasksException.NoReply || e.code() == TasksException.Code.GONE) {
          return "no reply";
        }
        throw e;
      }
    });
  }

  @Override
  public void cancel(String task) {
    call(task(task)::cancelIfOpen);
  }

  @Override
  public void supply(String task, String call, String result) {
    TaskRepair repair =
        result.isEmpty()
            ? TaskRepair.supplyFailure(call, "drawn absence")
            : TaskRepair.supply(call, MeshJson.write(result));
    call(() -> task(task).repair(repair));
  }

  @Override
  public Optional<Rerun> rerun(String task, String call) {
    TaskRepair.Plan plan = get(() -> task(task).repair(TaskRepair.rerunFrom(call)));
    return Optional.of(new Rerun(call, plan.warnings()));
  }

  @Override
  public void delete(String task) {
    call(() -> task(task).repair(TaskRepair.delete()));
  }

  @Override
  public Termination terminate(String task) {
    TaskRepair.Plan plan = get(() -> task(task).repair(TaskRepair.terminate()));
    return new Termination(plan.skips(), plan.warnings());
  }

  @Override
  public List<View> views(String idPrefix) {
    List<View> views = new ArrayList<>();
    TaskSearch all = TaskSearch.all().idPrefix(idPrefix);
    for (Optional<TaskSearch> next = Optional.of(all); next.isPresent(); ) {
      TaskSearch search = next.get();
      TaskPage page = get(() -> workflows.search(search));
      page.tasks()
          .forEach(it -> get(() -> view(it.view())).map(JavaCalls::viewOf).ifPresent(views::add));
      next = page.next().map(all::after);
    }
    return views;
  }

  private static View viewOf(TaskView task) {
    return new View(
        task.id(),
        task.status().name().toLowerCase(Locale.ROOT),
        task.isStopping(),
        task.isStuck(),
        task.error().orElse(""),
        task.whyCode().filter("fix"::equals).flatMap(any -> task.why()).orElse(""),
        task.state().map(it -> Json.read(it.asUtf8()).asText()).orElse(""),
        task.warnings(),
        task.unreadCount());
  }

  @Override
  public String keyState(String key) {
    return get(() -> workflows.key(key).stateAs(String.class).orElse(""));
  }
}
