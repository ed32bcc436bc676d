package dev.mesh.task.json.runs;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.directory.Behaviour;
import dev.mesh.protocols.directory.Build;
import dev.mesh.protocols.tasks.history.History;
import dev.mesh.protocols.tasks.history.HistoryEntry;
import dev.mesh.task.TaskClaims;
import dev.mesh.task.replay.host.Attempt;
import dev.mesh.task.replay.host.HistoryPage;
import dev.mesh.task.replay.host.StepClaims;
import dev.mesh.wire.Wire;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/** What an outside worker asks for, and what it gets. {@link ResultJson} has what it reports. */
public final class Claiming {

  /** With the value {@link #KEPT}, a claim need not renew its session. Peers of 0.3 ignore this. */
  public static final String SESSION_HEADER = "Mesh-Session";

  public static final String KEPT = "kept";

  private Claiming() {}

  /** A {@link TaskClaims.Claim}, with the results of earlier tasks. */
  @Wire.Sparse
  public record Request(
      Optional<String> worker,
      Set<String> kinds,
      Set<String> capabilities,
      Optional<String> task,
      Optional<Integer> max,
      @Wire.Name("wait") Duration maxWait,
      Optional<Duration> lease,
      Optional<String> session,
      List<Result> results) {}

  /** The end of a run that goes with a claim. */
  @Wire.Described(as = "a result", like = "{\"id\":\"t1\",\"token\":17,\"result\":\"done\"}")
  public record Result(@Wire.Required("\"t1\"") String id, @Wire.Flat ResultJson report) {}

  /** The new steps of a run that goes on. */
  @Wire.Described(as = "a report of steps", like = "{\"id\":\"t1\",\"token\":17,\"steps\":[]}")
  public record Running(@Wire.Required("\"t1\"") String id, @Wire.Flat NewSteps steps) {}

  /** The reports of several runs. */
  @Wire.Sparse
  public record Reports(List<Running> running, List<Result> results) {}

  /** A claimed task, with the beginning of its history and the outcomes of its predecessors. */
  @Wire.Sparse
  public record Run(
      @Wire.Flat TaskClaims.Claimed task,
      List<Entry> steps,
      boolean moreSteps,
      List<Predecessor> predecessors,
      boolean morePredecessors,
      boolean notes,
      Optional<Integer> level,
      List<StepClaims.Batched> batch,
      @Wire.Flat Attempt attempt) {

    /** Returns the level of the mesh. Peers before 0.5 tell only whether it takes notes. */
    public int featureLevel() {
      return level.orElse(notes ? Behaviour.NOTES.level() : Build.BASE_LEVEL);
    }
  }

  public record Predecessor(String id, Optional<Bytes> result, Optional<String> error) {}

  /** An entry of a history. */
  public record Entry(String name, Bytes value) {}

  /** Consecutive entries of a history. */
  public record History(List<Entry> steps, boolean moreSteps) {

    public static History of(HistoryPage page) {
      return new History(
          page.entries().stream().map(it -> new Entry(it.name(), it.result())).toList(),
          page.isCut());
    }

    public HistoryPage toPage() {
      return new HistoryPage(
          steps.stream().map(it -> new HistoryEntry(it.name(), 0, it.value())).toList(), moreSteps);
    }
  }

  /** Gives a task back. */
  public record Return(@Wire.Required(ResultJson.TOKEN) long token) {}

  /** Renews a lease, with a note for people. */
  public record Progress(
      @Wire.Required(ResultJson.TOKEN) long token, @Wire.Note Optional<String> progress) {}
}
