package dev.mesh.task.json.runs;

import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.history.StepCommand;
import dev.mesh.task.Task;
import dev.mesh.task.json.NewTask;
import dev.mesh.task.replay.host.StepRequest;
import dev.mesh.wire.Wire;
import dev.mesh.wire.WireException;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/**
 * What a run that goes on adds to its history. {@link dev.mesh.task.replay.host.ReportChecks}
 * checks the names and sizes later.
 *
 * @param steps each is an entry, a timer or a child
 */
public record NewSteps(
    @Wire.Required(ResultJson.TOKEN) long token,
    @Wire.Required("[{\"name\":\"charge\",\"value\":\"paid\"}]") List<ObjectNode> steps) {

  private record Entry(
      @Wire.Required("\"charge\"") String name,
      @Wire.Base64 Bytes value,
      Optional<Long> tookMillis) {}

  private record Timer(
      @Wire.Required("\"charge\"") String name, long timerMillis, @Wire.Note String note) {}

  private record Child(
      @Wire.Required("\"charge\"") String name,
      @Wire.Required("\"echo\", the child's kind") String check,
      boolean detached,
      Optional<Boolean> owned,
      Optional<String> taskId,
      ObjectNode task) {}

  public static NewSteps of(long token, List<StepRequest> requests) {
    return new NewSteps(token, requests.stream().map(NewSteps::form).map(Wire::write).toList());
  }

  private static Record form(StepRequest request) {
    if (request instanceof StepRequest.Child it) {
      return new Child(
          it.name(),
          it.check(),
          it.isDetached(),
          Optional.of(true).filter(any -> it.isOwned()),
          Optional.of(it.task().id()).filter(any -> it.hasOwnId()),
          NewTask.writeWithoutId(it.task()));
    }
    StepCommand command = ((StepRequest.Plain) request).command();
    return command instanceof StepCommand.StartTimer timer
        ? new Timer(timer.name(), timer.millis(), timer.note())
        : form((StepCommand.Store) command);
  }

  private static Entry form(StepCommand.Store step) {
    return new Entry(
        step.name(), step.value(), Optional.of(step.tookMillis()).filter(it -> it != 0));
  }

  /** Reads the steps. The durations of children count from {@code now}. */
  public List<StepRequest> requests(Instant now) {
    // A step may have the fields of another kind of step, if they are null.
    return steps.stream().map(it -> request(it.removeNulls(), now)).toList();
  }

  private static StepRequest request(ObjectNode json, Instant now) {
    if (json.has("task")) {
      Child child = Wire.parse("a child", json, Child.class);
      if (child.task().hasNonNull("id")) {
        throw new WireException(
            "the task of '%.100s' has an 'id'; leave it out, because a child's name gives its id, or put 'taskId' beside the task"
                .formatted(child.name()));
      }
      Task task = NewTask.parse(child.task(), now);
      return new StepRequest.Child(
          child.name(),
          child.check(),
          child.detached(),
          child.taskId().map(task::id).orElse(task),
          child.taskId().isPresent(),
          child.owned().orElse(false));
    } else if (json.has("timerMillis")) {
      Timer timer = Wire.parse("a timer", json, Timer.class);
      return new StepRequest.Plain(
          new StepCommand.StartTimer(timer.name(), timer.timerMillis(), timer.note()));
    }
    Entry entry = Wire.parse("a step without 'timerMillis' or 'task'", json, Entry.class);
    return new StepRequest.Plain(
        new StepCommand.Store(entry.name(), entry.value(), entry.tookMillis().orElse(0L)));
  }
}
