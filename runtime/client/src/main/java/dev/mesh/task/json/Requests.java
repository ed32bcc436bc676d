package dev.mesh.task.json;

import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mesh.protocols.Bytes;
import dev.mesh.task.data.TaskRepair;
import dev.mesh.task.data.TaskRepair.Action;
import dev.mesh.wire.Wire;
import dev.mesh.wire.WireException;
import java.time.Duration;
import java.util.Optional;
import java.util.stream.Stream;

/** The bodies of requests about tasks that are no records of the API. */
public final class Requests {
  private Requests() {}

  /** A signal with the {@link NewTask} that it may start. */
  public record SignalOrStart(
      @Wire.Required("{\"kind\":\"cart\"}") ObjectNode task, @Wire.Base64 Bytes value) {}

  /** A signal whose notes on types have a field of their own. */
  public record Signal(@Wire.Base64 Bytes value) {}

  public record Retention(Optional<Duration> retention) {}

  /** The release whose rules a kind gets. */
  public record KindCompat(@Wire.Required("\"0.4\"") String release) {}

  /** A {@link TaskRepair}, or the wish for its plan. */
  @Wire.Sparse
  public record Repair(
      @Wire.Required("\"rerun\"") String action,
      String entry,
      String copy,
      String reason,
      boolean preview,
      Optional<String> check,
      @Wire.Sparse boolean force) {
    public static Repair of(TaskRepair it, boolean preview) {
      return new Repair(
          nameOf(it.action()),
          it.entry(),
          it.copy(),
          it.reason(),
          preview,
          Optional.of(it.check()).filter(text -> !text.isEmpty()),
          it.isForced());
    }

    private static String nameOf(Action action) {
      return action == Action.DROP_SIGNAL ? "dropSignal" : Wire.text(action);
    }

    public TaskRepair toRepair() {
      Action known =
          Stream.of(Action.values())
              .filter(it -> nameOf(it).equals(action))
              .findAny()
              .orElseThrow(
                  () ->
                      new WireException(
                          "'action' must be rerun, copy, dropSignal or delete, not \"%.100s\""
                              .formatted(action)));
      TaskRepair repair = TaskRepair.of(known, entry).copy(copy).reason(reason).force(force);
      try {
        return check.map(repair::check).orElse(repair);
      } catch (IllegalArgumentException e) {
        throw new WireException(e.getMessage());
      }
    }
  }
}
